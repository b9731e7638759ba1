package dev.handofffence.internal.schedule;

import dev.handofffence.Schedule;
import dev.handofffence.internal.store.TimeLimits;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;

/**
 * The due runs of a schedule that one transaction enqueues or skips. A run is one of the times at
 * which the schedule is to create a job.
 *
 * @param next the first run that is neither enqueued nor skipped. The {@code enqueued} and {@code
 *     skipped} lists have a maximum size, so after a long outage this run may already be due.
 */
record FiringPlan(List<PlannedRun> enqueued, List<PlannedRun> skipped, PlannedRun next) {
  private static final int MAX_ENQUEUED = 100;
  private static final int MAX_SKIPPED = 10_000;

  /**
   * Decides which of the runs from {@code first} until {@code now} to enqueue. {@code catchUp} says
   * what happens to runs that were missed, for example during an outage.
   *
   * @param isExcluded matches the runs to skip whatever {@code catchUp} says, such as those that
   *     fell due while the schedule was paused
   */
  static FiringPlan of(
      PlannedRun first,
      UnaryOperator<PlannedRun> successor,
      Instant now,
      Schedule.CatchUp catchUp,
      Predicate<PlannedRun> isExcluded) {
    List<PlannedRun> enqueued = new ArrayList<>();
    List<PlannedRun> skipped = new ArrayList<>();
    PlannedRun run = first;
    while (!run.at().isAfter(now)
        && enqueued.size() < MAX_ENQUEUED
        && skipped.size() < MAX_SKIPPED) {
      PlannedRun next = successor.apply(run);
      boolean fires =
          switch (catchUp) {
            case ALL -> true;
            case LATEST -> next.at().isAfter(now);
            case NONE ->
                next.at().isAfter(now) && !run.at().plus(TimeLimits.MAX_LATENESS).isBefore(now);
          };
      (fires && !isExcluded.test(run) ? enqueued : skipped).add(run);
      run = next;
    }
    return new FiringPlan(enqueued, skipped, run);
  }
}
