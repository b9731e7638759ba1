package dev.handofffence.internal.store;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import dev.handofffence.internal.codec.PayloadCodecs;
import java.math.BigDecimal;
import java.util.regex.Pattern;

/**
 * Computes the digest that shows whether two requests with the same key have the same payload. The
 * digest excludes the contract's policies, so a duplicate is still recognized after a policy
 * change. Fingerprints are persisted, so the encoding must not change.
 */
public final class Fingerprint {

  /**
   * Matches a JSON string or number, and captures a number in group 1. Strings are matched so that
   * digits inside them are not mistaken for numbers.
   */
  private static final Pattern STRING_OR_NUMBER =
      Pattern.compile("\"(?:[^\"\\\\]++|\\\\.)*+\"|(-?\\d++(?:\\.\\d++)?(?:[eE][+-]?\\d{1,9})?)");

  /**
   * The largest absolute value of {@link BigDecimal#scale()} at which a number is written without
   * an exponent. Without a limit, 1E+999999999 would expand to a billion digits.
   */
  private static final int MAX_PLAIN_SCALE = 100;

  private Fingerprint() {}

  /** Returns the fingerprint of a contract name and an encoded payload. */
  public static byte[] of(String contract, String format, byte[] payload) {
    byte[] content = format.equals(PayloadCodecs.JSON) ? normalizeDecimals(payload) : payload;
    return new CanonicalDigest("handoff-fence-request-1").text(contract).bytes(content).sum();
  }

  /** Gives numerically equal JSON numbers, such as 19.9 and 19.90, the same text. */
  private static byte[] normalizeDecimals(byte[] json) {
    // ISO 8859-1 maps every byte to one character, so all other content is preserved.
    return STRING_OR_NUMBER
        .matcher(new String(json, ISO_8859_1))
        .replaceAll(match -> match.group(1) == null ? "$0" : normalize(match.group()))
        .getBytes(ISO_8859_1);
  }

  private static String normalize(String number) {
    BigDecimal value = new BigDecimal(number).stripTrailingZeros();
    return Math.abs(value.scale()) <= MAX_PLAIN_SCALE ? value.toPlainString() : value.toString();
  }
}
