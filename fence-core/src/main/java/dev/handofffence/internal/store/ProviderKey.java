package dev.handofffence.internal.store;

import java.nio.ByteBuffer;
import java.util.UUID;

/**
 * Derives a job's provider key from its enqueue request. If a failover loses a job and the
 * application enqueues it again, the job therefore gets the same provider key. Providers store
 * these keys, so the encoding must not change.
 */
public final class ProviderKey {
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
    ByteBuffer digest =
        ByteBuffer.wrap(
            new CanonicalDigest("handoff-fence-provider-key-1")
                .text(storeId.toString())
                .text(scope)
                .text(contract)
                .text(key)
                .bytes(fingerprint)
                .sum());
    long withVersion = (digest.getLong() & ~0xF000L) | 0x4000L;
    long withVariant = (digest.getLong() >>> 2) | Long.MIN_VALUE;
    return new UUID(withVersion, withVariant);
  }
}
