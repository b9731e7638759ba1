package dev.handofffence.mail;

import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A reply of an SMTP server.
 *
 * @param code -1 if there was no valid reply
 * @param text all lines, with their codes
 */
record Reply(To to, int code, String text) {

  /** What the client had sent. */
  enum To {
    LOGIN,
    SENDER,
    RECIPIENT,
    DATA,
    CONTENT
  }

  /** RFC 2034 section 4 puts the enhanced status code right after the reply code. */
  private static final Pattern STATUS = Pattern.compile("5\\d\\d[ -]5\\.(\\d{1,3}\\.\\d{1,3})\\s");

  /**
   * A mailbox or domain that is unknown, malformed, ambiguous, moved or disabled (RFC 3463 sections
   * 3.2 and 3.3), or a domain that takes no mail (RFC 7505).
   */
  private static final Pattern BAD_RECIPIENT = Pattern.compile("1\\.(1|2|3|4|6|10)|2\\.1");

  /** A message that is too large or cannot be converted (RFC 3463 sections 3.3, 3.4 and 3.7). */
  private static final Pattern BAD_CONTENT = Pattern.compile("2\\.3|3\\.4|6\\.\\d+");

  /** No standard says where a server puts its ID, so these are the words of common servers. */
  private static final List<Pattern> QUEUE_IDS =
      List.of(
          Pattern.compile("queued as ([\\w-]{1,255})"), // Postfix
          Pattern.compile("OK id=([\\w-]{1,255})"), // Exim
          Pattern.compile("(\\w{8,255}) Message accepted for delivery"), // Sendmail, OpenSMTPD
          Pattern.compile("^250 Ok ([\\p{XDigit}-]{32,255})\\s*$")); // Amazon SES

  boolean isError() {
    return code >= 400 && code <= 599;
  }

  /**
   * Returns whether the server has refused this message or its recipient permanently, so that
   * neither a retry nor a change of the mail settings would help. This relies on the enhanced
   * status code, because the reply code and the command can mislead: by default, Postfix reports a
   * refused sender or a missing login as a 5xx to the recipient (postconf(5), smtpd_delay_reject).
   */
  boolean blamesTheMessage() {
    Matcher status = STATUS.matcher(text);
    if (!status.lookingAt()) {
      return to == To.CONTENT && code == 552; // too large, by RFC 1870 section 6.3
    }
    return switch (to) {
      case LOGIN, SENDER -> false;
      case RECIPIENT, DATA, CONTENT ->
          BAD_RECIPIENT.matcher(status.group(1)).matches()
              || BAD_CONTENT.matcher(status.group(1)).matches();
    };
  }

  Optional<String> queueId() {
    return QUEUE_IDS.stream()
        .flatMap(words -> words.matcher(text).results())
        .map(id -> id.group(1))
        .findFirst();
  }
}
