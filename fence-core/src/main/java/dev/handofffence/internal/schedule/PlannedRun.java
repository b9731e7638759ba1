package dev.handofffence.internal.schedule;

import java.time.Instant;

/**
 * One occurrence of a schedule.
 *
 * @param label identifies the run in the key of its job. It is the UTC time for intervals and for
 *     cron expressions that match every hour, and the local time otherwise.
 */
public record PlannedRun(Instant at, String label) {
  static PlannedRun of(Instant at) {
    return new PlannedRun(at, at.toString());
  }
}
