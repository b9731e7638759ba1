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
 * @param next the first run that is neither enqueued nor skipped; still due after a long outage
 */
public record FiringPlan(List<PlannedRun> enqueued, List<PlannedRun> skipped, PlannedRun next) {
  private static final int MAX_ENQUEUED = 100;
  private static final int MAX_SKIPPED = 10_000;
  private static final Duration GRACE = Duration.ofMinutes(1);

  /**
   * Applies the catch-up policy.
   *
   * @param skipAll whether the schedule is paused or would overlap
   */
  public static FiringPlan of(
      PlannedRun first,
      Function<Instant, PlannedRun> successor,
      Instant now,
      Schedule.CatchUp catchUp,
      boolean skipAll) {
    List<PlannedRun> enqueued = new ArrayList<>();
    List<PlannedRun> skipped = new ArrayList<>();
    PlannedRun run = first;
    while (!run.at().isAfter(now)
        && enqueued.size() < MAX_ENQUEUED
        && skipped.size() < MAX_SKIPPED) {
      PlannedRun next = successor.apply(run.at());
      boolean fires =
          switch (catchUp) {
            case ALL -> true;
            case LATEST -> next.at().isAfter(now);
            case NONE -> next.at().isAfter(now) && !run.at().plus(GRACE).isBefore(now);
          };
      (fires && !skipAll ? enqueued : skipped).add(run);
      run = next;
    }
    return new FiringPlan(enqueued, skipped, run);
  }
}
