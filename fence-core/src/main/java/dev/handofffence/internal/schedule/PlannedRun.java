package dev.handofffence.internal.schedule;

import java.time.Instant;

/**
 * One occurrence of a schedule.
 *
 * @param label identifies the run in its job key: the local time, or the instant if the schedule
 *     ignores daylight saving time
 */
public record PlannedRun(Instant at, String label) {
  static PlannedRun of(Instant at) {
    return new PlannedRun(at, at.toString());
  }
}
