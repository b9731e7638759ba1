package dev.handofffence.internal.dispatch;

import java.util.Map;

/** A Work that this worker may run now: its permit is committed. */
public final class ClaimedWork {

  private final Claim claim;
  private final Partition partition;
  private final long dueAt;
  private final long waitedNanos;
  private final long leaseNanos;
  private final byte[] payload;
  private final byte[] fingerprint;
  private final String key;
  private final Map<String, String> headers;

  ClaimedWork(
      Claim claim,
      Partition partition,
      long dueAt,
      long waitedNanos,
      long leaseNanos,
      byte[] payload,
      byte[] fingerprint,
      String key,
      Map<String, String> headers) {
    this.claim = claim;
    this.partition = partition;
    this.dueAt = dueAt;
    this.waitedNanos = waitedNanos;
    this.leaseNanos = leaseNanos;
    this.payload = payload;
    this.fingerprint = fingerprint;
    this.key = key;
    this.headers = headers;
  }

  public Claim claim() {
    return claim;
  }

  /** Returns the lane that it was taken from: the same object that was given to the take. */
  public Partition partition() {
    return partition;
  }

  /** Returns when it was due, in microseconds since 1970 by the store's clock. */
  public long dueAt() {
    return dueAt;
  }

  /** Returns how long it was due when it was taken. */
  public long waitedNanos() {
    return waitedNanos;
  }

  /**
   * Returns how long the lease was good for when the server answered. It never outlives the
   * deadline. Count it from before the take was sent.
   */
  public long leaseNanos() {
    return leaseNanos;
  }

  /** Returns the payload; not a copy. */
  public byte[] payload() {
    return payload;
  }

  /** Returns the idempotency key that it was accepted with. */
  public String key() {
    return key;
  }

  public Map<String, String> headers() {
    return headers;
  }

  /** Returns the fingerprint that it was accepted with; not a copy. */
  public byte[] fingerprint() {
    return fingerprint;
  }
}
