package dev.handofffence.internal.store;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/**
 * Computes the first eight bytes of the SHA-256 of a scope id, like {@code durable.scope_key}. The
 * value is also the key of the scope's advisory lock.
 */
public final class ScopeKey {

  private ScopeKey() {}

  /** Returns the key, which is the same in every store. */
  public static long of(String scope) {
    byte[] name = scope.getBytes(StandardCharsets.UTF_8);
    return ByteBuffer.wrap(CanonicalDigest.sha256().digest(name)).getLong();
  }
}
