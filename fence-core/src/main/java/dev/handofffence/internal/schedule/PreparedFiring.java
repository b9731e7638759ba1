package dev.handofffence.internal.schedule;

import dev.handofffence.internal.enqueue.NewWork;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What firing a schedule is going to write.
 *
 * @param runs the runs that are to have a job, in their planned order
 * @param isUrgent whether {@code next} is {@linkplain Recurrence#isUrgent urgent}
 * @param endsRequest whether this firing answers an operator's request for a run
 * @param warning null unless a run may have been dropped
 */
record PreparedFiring(
    StoredSchedule schedule,
    List<Run> runs,
    List<PlannedRun> skipped,
    PlannedRun next,
    boolean isUrgent,
    boolean endsRequest,
    @Nullable String warning) {

  /**
   * A run with its encoded job.
   *
   * @param earliestSend when an earlier job for this run, which a failover has lost, can first have
   *     been sent, by the schedule's clock
   * @param lostJobMayDiffer whether that job may have had another payload or provider key
   */
  record Run(PlannedRun planned, NewWork job, Instant earliestSend, boolean lostJobMayDiffer) {
    String jobKey() {
      return job.request().key();
    }
  }

  @Nullable Instant lastSkippedAt() {
    return skipped.isEmpty() ? null : skipped.getLast().at();
  }

  /** Returns the change in the number of skipped runs, which a requested run can reduce. */
  long newlySkipped() {
    boolean makesUp =
        endsRequest
            && runs.stream().anyMatch(run -> schedule.hasSkippedPeriodAt(run.planned().at()));
    return makesUp ? -1 : skipped.size();
  }
}
