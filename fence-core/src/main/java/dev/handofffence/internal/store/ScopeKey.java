package dev.handofffence.internal.store;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.UUID;

/**
 * Computes the number that identifies a scope in tables and advisory locks. It is the first eight
 * bytes of the SHA-256 digest of the scope's name, as in the SQL function {@code
 * durable.scope_key}.
 */
public final class ScopeKey {

  private ScopeKey() {}

  /** Returns the key, which is the same in every store. */
  public static long of(String scope) {
    byte[] name = scope.getBytes(StandardCharsets.UTF_8);
    return ByteBuffer.wrap(CanonicalDigest.sha256().digest(name)).getLong();
  }

  /**
   * Returns the key of the advisory lock that a worker's sessions hold. The SQL function {@code
   * has_session} looks for that lock to tell whether the worker is still connected.
   */
  public static long ofWorker(UUID workerId) {
    return of("worker " + workerId);
  }

  /**
   * Returns the key of the advisory lock that keeps two operator commands from giving one
   * operation's reference to different jobs.
   */
  public static long ofReference(String scope, String reference) {
    return of("reference " + scope + " " + reference);
  }
}
