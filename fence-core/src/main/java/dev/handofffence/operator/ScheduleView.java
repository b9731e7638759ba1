package dev.handofffence.operator;

import java.time.Instant;
import java.util.Optional;
import java.util.UUID;

/**
 * A snapshot of a schedule.
 *
 * @param scope the scope
 * @param name the name
 * @param contract the contract of its jobs
 * @param timing the calendar rule or cron expression with its time zone, or the interval
 * @param declared true if the schedule is declared in code on a worker; false if the application
 *     stored it with {@code WorkQueue.schedule}
 * @param status the current status
 * @param nextRunAt the next planned time
 * @param lastRunAt the planned time of the last job
 * @param lastWorkId the ID of the last job
 * @param skippedRuns the total number of runs that were skipped because the schedule was paused,
 *     the planned time was missed ({@code Schedule.CatchUp}), the previous job was unfinished
 *     ({@code Schedule.Overlap}), or no worker declared the schedule
 * @param lastSkippedAt the planned time of the last skipped run
 * @param error the code or exception class with which the schedule is failing
 * @param warning the last change of the timing, or the last missed runs, that may have added or
 *     dropped a run (DUR172)
 */
public record ScheduleView(
    String scope,
    String name,
    String contract,
    String timing,
    boolean declared,
    Status status,
    Instant nextRunAt,
    Optional<Instant> lastRunAt,
    Optional<UUID> lastWorkId,
    long skippedRuns,
    Optional<Instant> lastSkippedAt,
    Optional<String> error,
    Optional<String> warning) {
  /** Whether a schedule is firing. */
  public enum Status {
    /** The schedule is waiting for its next run. */
    ACTIVE,
    /** An operator has paused the schedule. */
    PAUSED,
    /**
     * A run is more than a minute late. Either the workers are down, or the application's code no
     * longer contains the schedule or its executor.
     */
    OVERDUE,
    /** A worker could not enqueue the job (DUR151). */
    FAILING
  }

  /**
   * The number of schedules with one contract and status.
   *
   * @param contract the contract name
   * @param status the status
   * @param count the number of schedules
   * @param skippedRuns their total number of skipped runs
   */
  public record Count(String contract, Status status, long count, long skippedRuns) {}

  /** Omits the scope and name, which may identify a customer. */
  @Override
  public String toString() {
    return "ScheduleView[" + contract + ", " + timing + ", " + status + "]";
  }
}
