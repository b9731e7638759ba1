package dev.handofffence.internal.attempt;

import java.time.Duration;

/**
 * A lease by the worker's own clock. The database decides whether a lease is valid. The worker uses
 * this estimate to time its own steps, such as renewing the lease and canceling the attempt. All
 * times are values of {@link System#nanoTime()}. Thread-safe.
 */
final class LocalLease {

  /**
   * A lease is renewed when less than this fraction of its duration remains. It must be below two
   * thirds, because the database does not extend a lease that has more time left than that.
   */
  private static final double RENEWAL_THRESHOLD = 0.6;

  /** The minimum delay between renewals, as a fraction of the lease duration. */
  private static final double MIN_RENEWAL_DELAY = 0.05;

  /**
   * An attempt may wait in the thread pool's queue for a third of the lease duration. If it has
   * still not started when its lease is due for renewal, its claim is requeued instead, so that
   * another worker can run the job.
   */
  private static final int START_TIMEOUT_DIVISOR = 3;

  /**
   * The time in which an attempt that has lost its lease should return. It allows for aborting a
   * connection.
   */
  private static final long RETURN_NANOS = Duration.ofSeconds(10).toNanos();

  private final long durationNanos;
  private final long claimedAt;

  private volatile long endsAt;
  private volatile long renewAt;
  private volatile boolean isLost;

  LocalLease(Duration duration, long claimedAt, long remainingNanos) {
    this.durationNanos = duration.toNanos();
    this.claimedAt = claimedAt;
    extend(claimedAt, remainingNanos);
  }

  /**
   * Updates the lease after a claim or renewal. The lease's remaining time, as reported by the
   * database, is added to the time at which the query was sent. The worker therefore considers the
   * lease expired slightly before the database does.
   */
  void extend(long sentAt, long remainingNanos) {
    double untilRenewal = remainingNanos - RENEWAL_THRESHOLD * durationNanos;
    endsAt = sentAt + remainingNanos;
    renewAt = sentAt + (long) Math.max(untilRenewal, MIN_RENEWAL_DELAY * durationNanos);
  }

  /** Whether the lease is valid by the local clock. */
  boolean isValid(long now) {
    return !isLost && endsAt - now > 0;
  }

  boolean isStartOverdue(long now) {
    return now - claimedAt > durationNanos / START_TIMEOUT_DIVISOR;
  }

  /**
   * Marks the lease as lost, and moves its end to at most ten seconds from now. The worker's health
   * check reports an attempt as stuck if it still runs after that end. With a long lease, the
   * original end would delay that report.
   */
  void markLost() {
    isLost = true;
    long now = System.nanoTime();
    long remaining = endsAt - now;
    endsAt = now + Math.min(remaining, RETURN_NANOS);
  }

  boolean isLost() {
    return isLost;
  }

  long endsAt() {
    return endsAt;
  }

  long renewAt() {
    return renewAt;
  }
}
