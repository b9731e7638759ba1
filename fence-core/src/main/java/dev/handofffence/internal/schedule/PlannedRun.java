package dev.handofffence.internal.schedule;

import java.time.Instant;

/**
 * One occurrence of a schedule.
 *
 * @param label the end of the job's key: the period of a calendar schedule or of a cron expression
 *     that fires at most once a day, or else the planned time. The time is in UTC if the schedule
 *     has a fixed interval, or if its cron expression matches all 24 hours of the day. Otherwise it
 *     is in local time.
 */
public record PlannedRun(Instant at, String label) {
  static PlannedRun of(Instant at) {
    return new PlannedRun(at, at.toString());
  }
}
