package dev.handofffence.internal.dispatch;

import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Decides when a worker polls, and when it only tries the partitions that it already knows. All
 * times are values of {@link System#nanoTime()}. Uses no database or clock. Not thread-safe.
 */
final class PollTimer {

  private static final long MIN_POLL_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

  /**
   * A poll can be slow without being expensive, for example during a failover. It must not delay
   * the next one for long.
   */
  private static final long MAX_POLL_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);

  /**
   * The delay between the polls of a busy worker, as a multiple of the duration of the last poll.
   * This limits polling to about 5% of the time.
   */
  private static final int POLL_COST_FACTOR = 20;

  private long nextPollAt;
  private @Nullable Duration nextDueIn;

  /** Whether jobs may exist in partitions that the worker does not know. */
  private boolean needsPoll;

  PollTimer(long now) {
    this.nextPollAt = now;
  }

  /** Whether the worker should poll although it still knows partitions with due jobs. */
  boolean isDue(long now) {
    return nextPollAt - now <= 0;
  }

  void makeDue(long now) {
    nextPollAt = now;
  }

  /**
   * Notes a poll, whose duration determines when the next one is due.
   *
   * @param nextDueIn the time until the next job that it has seen becomes due, or null
   */
  void polled(long startedAt, long now, @Nullable Duration nextDueIn) {
    long interval = Math.min(MAX_POLL_INTERVAL_NANOS, POLL_COST_FACTOR * (now - startedAt));
    this.nextPollAt = now + Math.max(MIN_POLL_INTERVAL_NANOS, interval);
    this.needsPoll = false;
    this.nextDueIn = nextDueIn;
  }

  /** Notes that a poll was put off, because the recent ones have read too many index entries. */
  void postponed() {
    needsPoll = true;
    nextDueIn = null;
  }

  /**
   * Notes a claim, and demands a poll if the claim has found or skipped jobs. If it has found some,
   * more may have arrived elsewhere in the meantime.
   *
   * @param skippedJobs whether it began its search at the last claimed job instead of the start of
   *     a partition, and so may have missed older jobs
   */
  void claimed(boolean foundJobs, boolean skippedJobs) {
    needsPoll |= foundJobs || skippedJobs;
  }

  /** Whether the worker must poll before it can conclude that no job is due. */
  boolean needsPoll() {
    return needsPoll;
  }

  /**
   * Returns the time from the last poll until a job is due, or {@link Long#MAX_VALUE} if no such
   * job is known.
   */
  long nanosUntilNextJob() {
    return nextDueIn == null ? Long.MAX_VALUE : nextDueIn.toNanos();
  }
}
