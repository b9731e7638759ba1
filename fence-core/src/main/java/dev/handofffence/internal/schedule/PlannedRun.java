package dev.handofffence.internal.schedule;

import java.time.Instant;

/**
 * One occurrence of a schedule.
 *
 * @param label the planned time as text, which becomes part of the job's key. Intervals and cron
 *     expressions that match every hour use UTC. Other cron expressions use local time.
 */
public record PlannedRun(Instant at, String label) {
  static PlannedRun of(Instant at) {
    return new PlannedRun(at, at.toString());
  }
}
