package dev.handofffence.console;

import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Base64;
import java.util.List;
import java.util.UUID;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/**
 * Creates and verifies the CSRF tokens of forms. A token is a signature that covers the user's name
 * and a subject. The subject is a string that identifies what the form acts on, such as a job and
 * its revision.
 *
 * <p>Each form also gets its own command ID, so submitting the form twice applies the action once.
 */
final class FormTokens {

  private static final String ALGORITHM = "HmacSHA256";
  private static final Duration MAX_AGE = Duration.ofHours(12);

  private final byte[] secret;
  private final InstantSource time;

  FormTokens(byte[] secret, InstantSource time) {
    this.secret = secret.clone();
    this.time = time;
  }

  /**
   * Returns the hidden fields of a form.
   *
   * @param subject identifies what the form acts on
   */
  Html fields(ConsoleUser user, String subject) {
    String commandId = UUID.randomUUID().toString();
    String issued = String.valueOf(time.instant().getEpochSecond());
    return Html.of(
        """
        <input type="hidden" name="commandId" value="{}">
        <input type="hidden" name="issued" value="{}">
        <input type="hidden" name="token" value="{}">
        """,
        commandId,
        issued,
        sign(user, subject, commandId, issued));
  }

  /** Whether the token was issued for this user and subject and has not expired. */
  boolean isValid(ConsoleRequest request, String subject) {
    String issued = request.parameter("issued").orElse("");
    String commandId = request.parameter("commandId").orElse("");
    String expected = sign(request.user(), subject, commandId, issued);
    // parseLong() cannot fail here. It runs only if the signature is valid, and the signature
    // covers "issued", so the value is a number that fields() has written.
    return MessageDigest.isEqual(
            expected.getBytes(StandardCharsets.UTF_8),
            request.parameter("token").orElse("").getBytes(StandardCharsets.UTF_8))
        && Instant.ofEpochSecond(Long.parseLong(issued)).plus(MAX_AGE).isAfter(time.instant());
  }

  private String sign(ConsoleUser user, String subject, String commandId, String issued) {
    try {
      Mac mac = Mac.getInstance(ALGORITHM);
      mac.init(new SecretKeySpec(secret, ALGORITHM));
      for (String part : List.of(user.name(), subject, commandId, issued)) {
        byte[] bytes = part.getBytes(StandardCharsets.UTF_8);
        // With the length in front, no character can move from one part to the next unnoticed.
        mac.update((bytes.length + ":").getBytes(StandardCharsets.UTF_8));
        mac.update(bytes);
      }
      return Base64.getUrlEncoder().withoutPadding().encodeToString(mac.doFinal());
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("The JVM does not support " + ALGORITHM, e);
    }
  }
}
