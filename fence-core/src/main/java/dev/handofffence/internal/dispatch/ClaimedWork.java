package dev.handofffence.internal.dispatch;

import java.util.Map;
import java.util.UUID;

/** A job that this worker may run, because its permit is committed. */
public final class ClaimedWork {

  private final Claim claim;
  private final Partition partition;
  private final long dueAt;
  private final long waitedNanos;
  private final long leaseNanos;
  private final byte[] payload;
  private final byte[] fingerprint;
  private final String key;
  private final UUID providerKey;
  private final Map<String, String> headers;

  ClaimedWork(
      Claim claim,
      UUID providerKey,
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
    this.providerKey = providerKey;
    this.headers = headers;
  }

  public Claim claim() {
    return claim;
  }

  /** Returns the partition instance that was passed to {@link Leases#claim}. */
  public Partition partition() {
    return partition;
  }

  /** Returns the due time in microseconds since 1970, by the database clock. */
  public long dueAt() {
    return dueAt;
  }

  /** Returns the time between the due time and the claim. */
  public long waitedNanos() {
    return waitedNanos;
  }

  /**
   * Returns the lease duration, capped by the deadline. Measure it from before the claim was sent.
   */
  public long leaseNanos() {
    return leaseNanos;
  }

  /** Returns the payload; not a copy. */
  public byte[] payload() {
    return payload;
  }

  /** Returns the idempotency key. */
  public String key() {
    return key;
  }

  public UUID providerKey() {
    return providerKey;
  }

  public Map<String, String> headers() {
    return headers;
  }

  /** Returns the request fingerprint; not a copy. */
  public byte[] fingerprint() {
    return fingerprint;
  }
}
