package dev.handofffence.stripe;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNullElse;

import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.time.Duration;
import java.time.Instant;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import org.jspecify.annotations.Nullable;

/**
 * A {@code Stripe-Signature} header (https://docs.stripe.com/webhooks#verify-manually). This class
 * replaces the SDK's verifier, which needs the whole body first and makes several copies of it.
 * Here, a missing or outdated header can be refused before the body is read, and the body is
 * verified without copying it.
 *
 * @param candidates the header's {@code v1} signatures, of which one must match. While an
 *     endpoint's secret is being replaced, Stripe sends one for each active secret.
 */
record Signature(String timestamp, List<String> candidates) {

  private static final Duration TOLERANCE = Duration.ofMinutes(5);
  private static final String ALGORITHM = "HmacSHA256";

  /** Returns the signature, unless it is missing, malformed or too old. */
  static Optional<Signature> parse(@Nullable String header) {
    List<String> timestamps = values(header, "t=\\d{1,12}");
    List<String> candidates = values(header, "v1=\\p{XDigit}{64}");
    long oldest = Instant.now().minus(TOLERANCE).getEpochSecond();
    return timestamps.size() != 1
            || Long.parseLong(timestamps.get(0)) < oldest
            || candidates.isEmpty()
        ? Optional.empty()
        : Optional.of(new Signature(timestamps.get(0), candidates));
  }

  private static List<String> values(@Nullable String header, String pattern) {
    return Stream.of(requireNonNullElse(header, "").split(",", 20))
        .filter(item -> item.matches(pattern))
        .map(item -> item.substring(item.indexOf('=') + 1))
        .toList();
  }

  boolean matches(String secret, List<byte[]> body) {
    try {
      Mac mac = Mac.getInstance(ALGORITHM);
      mac.init(new SecretKeySpec(secret.getBytes(UTF_8), ALGORITHM));
      mac.update((timestamp + ".").getBytes(UTF_8));
      body.forEach(mac::update);
      byte[] expected = mac.doFinal();
      return candidates.stream()
          .anyMatch(each -> MessageDigest.isEqual(expected, HexFormat.of().parseHex(each)));
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException(e);
    }
  }
}
