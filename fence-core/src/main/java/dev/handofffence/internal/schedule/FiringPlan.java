package dev.handofffence.internal.schedule;

import dev.handofffence.Schedule;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/**
 * The due runs of a schedule that one transaction enqueues or skips.
 *
 * @param next the first run that is neither enqueued nor skipped. The {@code enqueued} and {@code
 *     skipped} lists have a maximum size, so after a long outage this run may already be due.
 */
public record FiringPlan(List<PlannedRun> enqueued, List<PlannedRun> skipped, PlannedRun next) {
  private static final int MAX_ENQUEUED = 100;
  private static final int MAX_SKIPPED = 10_000;

  /** With {@code CatchUp.NONE}, a run is skipped if it is overdue by more than this. */
  private static final Duration MAX_LATENESS = Duration.ofMinutes(1);

  /**
   * Decides which of the runs from {@code first} until {@code now} to enqueue. {@code catchUp} says
   * what happens to runs that were missed, for example during an outage.
   *
   * @param skipAll true if the schedule is paused, or if it forbids overlapping runs and its
   *     previous job is unfinished
   */
  public static FiringPlan of(
      PlannedRun first,
      Function<Instant, PlannedRun> nextRunAfter,
      Instant now,
      Schedule.CatchUp catchUp,
      boolean skipAll) {
    List<PlannedRun> enqueued = new ArrayList<>();
    List<PlannedRun> skipped = new ArrayList<>();
    PlannedRun run = first;
    while (!run.at().isAfter(now)
        && enqueued.size() < MAX_ENQUEUED
        && skipped.size() < MAX_SKIPPED) {
      PlannedRun next = nextRunAfter.apply(run.at());
      boolean fires =
          switch (catchUp) {
            case ALL -> true;
            case LATEST -> next.at().isAfter(now);
            case NONE -> next.at().isAfter(now) && !run.at().plus(MAX_LATENESS).isBefore(now);
          };
      (fires && !skipAll ? enqueued : skipped).add(run);
      run = next;
    }
    return new FiringPlan(enqueued, skipped, run);
  }
}
