package dev.handofffence.tools;

import dev.handofffence.Provisional;
import dev.handofffence.operator.DisplayStatus;
import dev.handofffence.operator.FailingCall;
import dev.handofffence.operator.WorkView;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.ToLongFunction;

/**
 * Recent throughput, failures and backlog in all scopes. The {@linkplain WorkCount#isInBacklog
 * backlog} consists of the jobs whose start time has come, and that wait for an attempt or a
 * lookup. Times are by the database clock.
 *
 * <p>Workers report attempts with their heartbeat, so the numbers lag by one heartbeat interval,
 * and a crashed worker's last attempts are missing. Use them for monitoring, not for accounting.
 *
 * <p>Immutable, and compared by value.
 */
@Provisional
public interface WorkStatistics {
  /** {@return when the statistics were read} */
  Instant readAt();

  /** {@return the time series without gaps, oldest first; the last bucket is incomplete} */
  List<Bucket> buckets();

  /**
   * {@return up to 100 causes of unsuccessful attempts} They are sorted by three criteria:
   * retryable, throttled and ambiguous outcomes before declined attempts; causes seen in the last
   * five minutes before older ones; and frequent causes before rare ones.
   */
  List<ErrorGroup> errors();

  /**
   * {@return for each contract name, how its latest attempts have ended, whatever the period} A
   * contract without an attempt in the last 24 hours is absent.
   */
  Map<String, LatestAttempts> latestAttempts();

  /**
   * {@return the jobs that a webhook, a reconciler or a settlement report has rejected or reversed
   * in the period, by contract, largest first} A job counts once, and only while it is finished
   * without an effect. If its last attempt was rejected at once, it is in {@link #errors} instead.
   */
  List<LateRejections> lateRejections();

  /**
   * {@return whether {@link #lateRejections} may be incomplete} It covers only the newest 5,000
   * reports of rejections and reversals in the whole store, even if one contract is selected.
   */
  boolean hasUncountedRejections();

  /**
   * {@return when the unfinished jobs and failing calls were counted} With more than 500 of them,
   * all processes share one count for 15 seconds, or up to two minutes if counting is slow.
   */
  Instant countedAt();

  /** {@return the counts of unfinished jobs, largest first} */
  List<WorkCount> unfinished();

  /**
   * {@return the counts of the jobs that {@linkplain WorkView#needsAttention need a person},
   * whether finished or not, largest first}
   */
  List<WorkCount> needingAttention();

  /** {@return the counts of failing completion callbacks and reconcilers, largest first} */
  List<FailingCall.Count> failingCalls();

  /**
   * {@return the size of the backlog when it began its current rise or fall, but at most five
   * minutes ago; empty if no worker has measured it in that time}
   */
  Optional<Long> earlierBacklog();

  /** {@return the start of the minute in which {@link #earlierBacklog} was measured} */
  Optional<Instant> earlierBacklogAt();

  /** {@return the names of all stored contracts, sorted} */
  List<String> contracts();

  /** {@return when a purge last ran to its end; empty if none has} */
  Optional<Instant> purgedAt();

  /** {@return the current number of jobs {@linkplain WorkCount#isInBacklog in the backlog}} */
  default long backlog() {
    return unfinished().stream().filter(WorkCount::isInBacklog).mapToLong(WorkCount::count).sum();
  }

  /** {@return how {@link #backlog} compares with {@link #earlierBacklog}, if known} */
  default Optional<Trend> trend() {
    long now = backlog();
    return earlierBacklog()
        .map(earlier ->
            now == earlier ? Trend.STEADY : now > earlier ? Trend.GROWING : Trend.SHRINKING);
  }

  /**
   * Counts unfinished jobs.
   *
   * @param status the status of the jobs
   * @return the current number; 0 for a final status
   */
  default long count(DisplayStatus status) {
    return unfinished().stream()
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
  default long total(ToLongFunction<Bucket> value) {
    return buckets().stream().mapToLong(value).sum();
  }

  /**
   * The jobs of a contract that the provider has rejected or reversed after their attempt.
   *
   * <p>Immutable, and compared by value.
   */
  @Provisional
  interface LateRejections {
    /** {@return the contract name} */
    String contract();

    /** {@return the most frequent code; {@code unspecified} stands for jobs without one} */
    String code();

    /** {@return the number of jobs} */
    long jobs();

    /**
     * {@return how many of these jobs were enqueued right after another rejected job} Use it to
     * estimate the rejection rate: if it is close to {@link #jobs}, the provider rejects nearly
     * everything. Comparing {@link #jobs} with the period's successes would mislead, because a bank
     * may report all returned debits in one daily file, at a time when nothing succeeds. The
     * preceding job can be in any scope. Up to 19 jobs in between are ignored if they ended for
     * another reason, such as a cancellation.
     */
    long consecutive();
  }

  /**
   * How the latest attempts of a contract have ended. An attempt whose process has crashed is not
   * counted.
   *
   * <p>The rates cover the five minutes up to the last attempt. If that attempt is over an hour
   * old, they cover its half-hour bucket. The times cover the last 24 hours.
   *
   * <p>Immutable, and compared by value.
   */
  @Provisional
  interface LatestAttempts {

    /** {@return the share of {@linkplain Bucket#errors errors}, from 0 to 1} */
    double errorRate();

    /** {@return the share of {@linkplain Bucket#declined declines} among the other attempts} */
    double declineRate();

    /** {@return when the last attempt ended} */
    Instant lastAt();

    /** {@return when an attempt last succeeded or was accepted} */
    Optional<Instant> lastSuccessAt();

    /** {@return when an attempt last ended with an error} */
    Optional<Instant> lastErrorAt();

    /** {@return when an attempt was last declined} */
    Optional<Instant> lastDeclineAt();

    /**
     * {@return how many attempts are known to have been declined since the last success} The number
     * can lack the declines of the first two minutes, if their code had also occurred before.
     */
    long consecutiveDeclines();
  }

  /** The period that statistics cover. */
  @Provisional
  enum Period {
    /** The last hour, in 60 buckets of one minute. */
    HOUR,
    /** The last 24 hours, in 48 buckets of 30 minutes. */
    DAY
  }

  /** How the backlog has changed in the last five minutes. */
  @Provisional
  enum Trend {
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
   * <p>Immutable, and compared by value.
   */
  @Provisional
  interface Bucket {
    /** {@return the start of the interval} */
    Instant start();

    /** {@return attempts that succeeded, even if the provider has reversed them since} */
    long succeeded();

    /** {@return attempts that the provider accepted with a pending outcome, whatever came of it} */
    long accepted();

    /**
     * {@return attempts with a retryable, throttled or ambiguous outcome that did not fail the job}
     */
    long errors();

    /** {@return attempts that the provider rejected, or with which the job failed permanently} */
    long declined();

    /**
     * {@return the largest backlog that was measured in the interval; empty if no worker measured
     * it}
     */
    Optional<Long> backlog();
  }
}
