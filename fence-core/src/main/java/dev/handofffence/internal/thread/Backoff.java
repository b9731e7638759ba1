package dev.handofffence.internal.thread;

import java.time.Duration;
import java.util.random.RandomGenerator;

/** Exponential backoff with 25% jitter. Not thread-safe. */
public final class Backoff {

  private static final double JITTER = 0.25;

  private final long initial;
  private final long max;
  private final RandomGenerator random;
  private long next;

  public Backoff(Duration initial, Duration max, RandomGenerator random) {
    this.initial = initial.toNanos();
    this.max = max.toNanos();
    this.random = random;
    this.next = this.initial;
  }

  /** Returns the next delay in nanoseconds. */
  public long next() {
    long delay = next;
    next = Math.min(max, 2 * delay); // no overflow: callers limit max to one hour
    return (long) (delay * random.nextDouble(1 - JITTER, 1 + JITTER));
  }

  public void reset() {
    next = initial;
  }
}
