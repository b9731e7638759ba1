package dev.handofffence.internal.store;

import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.regex.Pattern;

/**
 * Derives a job's provider key from its enqueue request. If a failover loses a job and the
 * application enqueues it again, the job therefore gets the same provider key. Providers store
 * these keys, so the encoding must not change.
 */
public final class ProviderKey {
  public static final int DIGITS = 32;

  private static final Pattern GAPS = Pattern.compile("[-\\h\\v]");

  private ProviderKey() {}

  /**
   * Returns the provider key. It is a digest in the format of a version 4 UUID, which some
   * providers require.
   *
   * <p>The digest includes the payload's fingerprint. A failover can reset an application's
   * sequence, so that a job key such as {@code order-17} is reused for a different order. That
   * order must get a different provider key.
   */
  public static UUID of(
      UUID storeId, String scope, String contract, String key, byte[] fingerprint) {
    return of(
        new CanonicalDigest("handoff-fence-provider-key-1")
            .text(storeId.toString())
            .text(scope)
            .text(contract)
            .text(key)
            .bytes(fingerprint));
  }

  /**
   * Returns the provider key of a job's replacement. It does not depend on the new request. If a
   * failover loses a replacement that has paid, and the customer then chooses another card, the
   * provider must still recognize the payment.
   */
  public static UUID after(UUID replaced) {
    return of(new CanonicalDigest("handoff-fence-replacement-1").text(replaced.toString()));
  }

  private static UUID of(CanonicalDigest content) {
    ByteBuffer digest = ByteBuffer.wrap(content.sum());
    long withVersion = (digest.getLong() & ~0xF000L) | 0x4000L;
    long withVariant = (digest.getLong() >>> 2) | Long.MIN_VALUE;
    return new UUID(withVersion, withVariant);
  }

  /**
   * Returns every part of a text that has the form of a key. Banks drop hyphens, change the case,
   * wrap lines, and write other text right beside a key, so the parts can overlap.
   */
  public static List<UUID> findIn(String text) {
    if (text.length() < DIGITS) {
      return List.of();
    }
    String joined = GAPS.matcher(text).replaceAll("");
    Set<UUID> keys = new LinkedHashSet<>();
    int run = 0;
    for (int end = 1; end <= joined.length(); end++) {
      run = HexFormat.isHexDigit(joined.charAt(end - 1)) ? run + 1 : 0;
      if (run >= DIGITS) {
        UUID key =
            new UUID(
                HexFormat.fromHexDigitsToLong(joined, end - DIGITS, end - DIGITS / 2),
                HexFormat.fromHexDigitsToLong(joined, end - DIGITS / 2, end));
        if (key.version() == 4 && key.variant() == 2) {
          keys.add(key);
        }
      }
    }
    return List.copyOf(keys);
  }
}
