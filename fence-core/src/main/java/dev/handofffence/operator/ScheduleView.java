package dev.handofffence.operator;

import dev.handofffence.Problem;
import dev.handofffence.Provisional;
import java.time.Instant;
import java.util.Optional;
import java.util.UUID;

/**
 * A snapshot of a schedule. A <em>run</em> is one planned occurrence of the schedule, for which a
 * job is enqueued.
 *
 * <p>Immutable, and compared by value. {@code toString()} omits the scope and name, which may
 * identify a customer.
 */
@Provisional
public interface ScheduleView {
  /** {@return the scope} */
  String scope();

  /** {@return the name} */
  String name();

  /** {@return the contract of its jobs} */
  String contract();

  /** {@return the calendar rule or cron expression with its time zone, or the interval} */
  String timing();

  /**
   * {@return the current day, week or month of a calendar schedule, such as {@code 2026-12}; empty
   * for any other schedule} A calendar schedule runs once per period, so a run that is requested
   * with {@link ScheduleAdmin#runNow} takes the place of this period's planned run.
   */
  Optional<String> currentPeriod();

  /**
   * {@return true if the schedule is declared in code on a worker; false if the application stored
   * it with {@code WorkQueue.schedule}}
   */
  boolean isDeclared();

  /** {@return the current status} */
  Status status();

  /** {@return the next planned time} That run is skipped if the schedule is paused then. */
  Instant nextRunAt();

  /**
   * {@return when a run was {@linkplain ScheduleAdmin#runNow requested} that no worker has enqueued
   * yet}
   */
  Optional<Instant> runRequestedAt();

  /** {@return the planned time of the last job} */
  Optional<Instant> lastRunAt();

  /** {@return the ID of the last job} */
  Optional<UUID> lastWorkId();

  /**
   * {@return the total number of runs that were skipped because the schedule was paused, the
   * planned time was missed ({@code Schedule.CatchUp}), the previous job was unfinished ({@code
   * Schedule.Overlap}), or no worker declared the schedule} A period that an operator has since
   * {@linkplain ScheduleAdmin#runNow run} does not count.
   */
  long skippedRuns();

  /** {@return the planned time of the last skipped run} */
  Optional<Instant> lastSkippedAt();

  /** {@return the code or exception class with which the schedule is failing} */
  Optional<String> error();

  /**
   * {@return the latest warning that a run may have been added or dropped, because the timing was
   * changed or missed runs were skipped ({@link Problem#SCHEDULE_RUNS_CHANGED})}
   */
  Optional<String> warning();

  /** Whether a schedule is firing. */
  @Provisional
  enum Status {
    /** The schedule is waiting for its next run. */
    ACTIVE,
    /** An operator has paused the schedule. */
    PAUSED,
    /**
     * A run is more than a minute late. Either the workers are down, or the application's code no
     * longer contains the schedule or its executor.
     */
    OVERDUE,
    /**
     * A worker could not enqueue the job ({@link Problem#SCHEDULE_FAILED}), and tries again within
     * a minute. It waits at most five seconds for the payload to be decoded and upgraded to the
     * contract's current version, and 250 ms for a lock, such as that of an ordering key.
     */
    FAILING
  }

  /**
   * The number of schedules with one contract and status.
   *
   * <p>Immutable, and compared by value.
   */
  @Provisional
  interface Count {
    /** {@return the contract name} */
    String contract();

    /** {@return the status} */
    Status status();

    /** {@return the number of schedules} */
    long count();

    /** {@return their total number of skipped runs} */
    long skippedRuns();
  }
}
