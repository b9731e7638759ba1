package dev.handofffence.internal.attempt;

import java.time.Duration;
import java.util.concurrent.Semaphore;
import java.util.function.LongSupplier;

/**
 * Keeps the {@linkplain HandoffGroup groups} of a contract from doing worse than single handoffs.
 * All jobs of a group wait for one call, so a group <em>wastes</em> their slots if it approves
 * nobody, or if its check takes as long as one call after another would. Each waste is a debt,
 * which time pays off. While a debt is too high, all jobs run their own handoffs. Thread-safe.
 */
final class GroupBudget {

  /** Each kind of waste may take one part in this many of the slots' time. */
  private static final int TIME_PER_WASTE = 32;

  /** The debt that is tolerated, so that one lock wait or GC pause changes nothing. */
  private static final long MAX_DEBT_NANOS = Duration.ofSeconds(4).toNanos();

  private static final long MAX_SUSPENSION_NANOS = Duration.ofMinutes(1).toNanos();

  /** About what a job saves by having no transaction of its own. */
  private static final long SAVED_NANOS = 250_000;

  private static final long MAX_GATHER_NANOS = Duration.ofMillis(5).toNanos();

  /** The latest single call has a weight of 1/8 in the average. */
  private static final int SMOOTHING_DIVISOR = 8;

  /** Limits the threads that a check can keep by never returning. */
  final Semaphore threads;

  private final int slots;
  private final LongSupplier nanoClock;

  // When each debt will have been paid off. They are separate, so that quick checks do not make up
  // for failures.
  private long failuresPaidAt;
  private long slownessPaidAt;

  private long singleCallNanos;
  private long gatherNanos = MAX_GATHER_NANOS;

  GroupBudget(int slots, LongSupplier nanoClock) {
    this.slots = slots;
    this.nanoClock = nanoClock;
    this.threads = new Semaphore(2 * slots);
    this.failuresPaidAt = nanoClock.getAsLong();
    this.slownessPaidAt = failuresPaidAt;
  }

  synchronized boolean allowsGroup() {
    long now = nanoClock.getAsLong();
    return Math.max(failuresPaidAt - now, slownessPaidAt - now) <= MAX_DEBT_NANOS;
  }

  /** Returns how long a leader may wait for other jobs: no longer than the last handoff took. */
  synchronized long gatherNanos() {
    return gatherNanos;
  }

  synchronized void noteSingleCall(long nanos) {
    singleCallNanos += (nanos - singleCallNanos) / SMOOTHING_DIVISOR;
  }

  /** Notes a call with several jobs. One that is twice as fast as a loop counts as a payment. */
  synchronized void noteCall(int jobs, long nanos) {
    slownessPaidAt = add(slownessPaidAt, jobs, nanos - jobs * (singleCallNanos / 2 + SAVED_NANOS));
  }

  synchronized void noteEnd(int jobs, long nanos, boolean hasApproved) {
    if (hasApproved) {
      gatherNanos = Math.min(nanos, MAX_GATHER_NANOS);
    } else {
      failuresPaidAt = add(failuresPaidAt, jobs, nanos);
    }
  }

  private long add(long paidAt, int jobs, long wastedNanos) {
    long now = nanoClock.getAsLong();
    long added = wastedNanos * TIME_PER_WASTE / slots * Math.min(jobs, slots);
    long debt = Math.max(0, paidAt - now) + added;
    return now + Math.min(debt, MAX_DEBT_NANOS + MAX_SUSPENSION_NANOS);
  }
}
