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
 * Signs forms, so that only what this console has shown to a person can be sent by that person.
 * Each form has the id of its decision: sent twice, it is carried out once.
 */
final class FormTokens {

  private static final String ALGORITHM = "HmacSHA256";
  private static final Duration LONGEST = Duration.ofHours(12);

  private final byte[] secret;
  private final InstantSource time;

  FormTokens(byte[] secret, InstantSource time) {
    this.secret = secret.clone();
    this.time = time;
  }

  /**
   * Returns the hidden fields of a form.
   *
   * @param about what the form decides about
   */
  Html fields(ConsoleUser user, String about) {
    String decision = UUID.randomUUID().toString();
    String issued = String.valueOf(time.instant().getEpochSecond());
    return Html.of(
        """
        <input type="hidden" name="decision" value="{}">
        <input type="hidden" name="issued" value="{}">
        <input type="hidden" name="token" value="{}">
        """,
        decision,
        issued,
        sign(user, about, decision, issued));
  }

  /** Returns whether a form was made here, for this person, about the same, and not long ago. */
  boolean isOurs(ConsoleRequest request, String about) {
    String issued = request.parameter("issued").orElse("");
    String decision = request.parameter("decision").orElse("");
    String expected = sign(request.user(), about, decision, issued);
    return MessageDigest.isEqual(
            expected.getBytes(StandardCharsets.UTF_8),
            request.parameter("token").orElse("").getBytes(StandardCharsets.UTF_8))
        && Instant.ofEpochSecond(Long.parseLong(issued)).plus(LONGEST).isAfter(time.instant());
  }

  private String sign(ConsoleUser user, String about, String decision, String issued) {
    try {
      Mac mac = Mac.getInstance(ALGORITHM);
      mac.init(new SecretKeySpec(secret, ALGORITHM));
      for (String part : List.of(user.name(), about, decision, issued)) {
        byte[] bytes = part.getBytes(StandardCharsets.UTF_8);
        mac.update((bytes.length + ":").getBytes(StandardCharsets.UTF_8));
        mac.update(bytes);
      }
      return Base64.getUrlEncoder().withoutPadding().encodeToString(mac.doFinal());
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("Every Java has " + ALGORITHM, e);
    }
  }
}
