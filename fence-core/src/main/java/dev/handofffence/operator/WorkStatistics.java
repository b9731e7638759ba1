package dev.handofffence.operator;

import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.ToLongFunction;

/**
 * Recent throughput, failures and backlog in all scopes. The backlog consists of queued jobs, which
 * are due but not yet claimed, and retrying jobs, which are waiting for another attempt. Times are
 * by the database clock.
 *
 * <p>Workers report attempts with their heartbeat, so the numbers lag by one heartbeat interval,
 * and a crashed worker's last attempts are missing. Use them for monitoring, not for accounting.
 *
 * @param readAt when the statistics were read
 * @param buckets the time series without gaps, oldest first; the last bucket is incomplete
 * @param errors up to 100 causes of unsuccessful attempts. They are sorted by three criteria:
 *     retryable, throttled and ambiguous outcomes before declined attempts; causes seen in the last
 *     five minutes before older ones; and frequent causes before rare ones
 * @param countedAt when the unfinished jobs and failing calls were counted. With more than 500 of
 *     them, all processes share one count for 15 seconds, or up to two minutes if counting is slow
 * @param unfinished the counts of unfinished jobs, largest first
 * @param failingCalls the counts of failing completion callbacks and reconcilers, largest first
 * @param earlierBacklog the oldest measurement of the backlog in the last five minutes; empty if no
 *     worker has measured it
 * @param contracts the names of all stored contracts, sorted
 * @param purgedAt when a purge last ran to its end; empty if none has
 */
public record WorkStatistics(
    Instant readAt,
    List<Bucket> buckets,
    List<ErrorGroup> errors,
    Instant countedAt,
    List<WorkCount> unfinished,
    List<FailingCall.Count> failingCalls,
    Optional<Long> earlierBacklog,
    List<String> contracts,
    Optional<Instant> purgedAt) {

  /**
   * Creates statistics with immutable copies of the lists.
   *
   * @param readAt when the statistics were read
   * @param buckets the time series
   * @param errors the causes of unsuccessful attempts
   * @param countedAt when the jobs and calls were counted
   * @param unfinished the counts of unfinished jobs
   * @param failingCalls the counts of failing calls
   * @param earlierBacklog the oldest backlog sample of the last five minutes
   * @param contracts the names of all stored contracts, sorted
   * @param purgedAt when a purge last ran to its end
   */
  public WorkStatistics {
    buckets = List.copyOf(buckets);
    errors = List.copyOf(errors);
    unfinished = List.copyOf(unfinished);
    failingCalls = List.copyOf(failingCalls);
    contracts = List.copyOf(contracts);
  }

  /** The period that statistics cover. */
  public enum Period {
    /** The last hour, in 60 buckets of one minute. */
    HOUR,
    /** The last 24 hours, in 48 buckets of 30 minutes. */
    DAY
  }

  /** How the backlog has changed in the last five minutes. */
  public enum Trend {
    /** There are more jobs than before. */
    GROWING,
    /** There are as many jobs as before. */
    STEADY,
    /** There are fewer jobs than before. */
    SHRINKING
  }

  /**
   * The attempts and the backlog of a time interval. Snoozed attempts are not counted.
   *
   * @param start the start of the interval
   * @param succeeded attempts that succeeded, or that the provider accepted with a pending outcome
   * @param errors attempts with a retryable, throttled or ambiguous outcome
   * @param declined attempts that the provider rejected, or that failed permanently without an
   *     effect
   * @param backlog the highest number of queued and retrying jobs that was measured in the
   *     interval; empty if no worker measured it
   */
  public record Bucket(
      Instant start, long succeeded, long errors, long declined, Optional<Long> backlog) {}

  /** {@return the current number of queued and retrying jobs} */
  public long backlog() {
    return count(WorkStatus.QUEUED) + count(WorkStatus.RETRYING);
  }

  /** {@return how {@link #backlog} compares with {@link #earlierBacklog}, if known} */
  public Optional<Trend> trend() {
    long now = backlog();
    return earlierBacklog.map(
        earlier -> now == earlier ? Trend.STEADY : now > earlier ? Trend.GROWING : Trend.SHRINKING);
  }

  /**
   * Counts unfinished jobs.
   *
   * @param status the status of the jobs
   * @return the current number; 0 for a final status
   */
  public long count(WorkStatus status) {
    return unfinished.stream()
        .filter(each -> each.status() == status)
        .mapToLong(WorkCount::count)
        .sum();
  }

  /**
   * Sums a value over the period.
   *
   * @param value for example {@code Bucket::succeeded}
   * @return the sum of all buckets
   */
  public long total(ToLongFunction<Bucket> value) {
    return buckets.stream().mapToLong(value).sum();
  }
}
