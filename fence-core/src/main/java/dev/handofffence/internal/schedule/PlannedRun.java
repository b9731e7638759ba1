package dev.handofffence.internal.schedule;

import java.time.Instant;

/**
 * One occurrence of a schedule.
 *
 * @param label the end of the job's key: the period of a calendar schedule or of a cron expression
 *     that fires at most once a day, or else the planned time. That is normally the local time. A
 *     fixed interval, or a cron expression that matches all 24 hours, can run twice at the same
 *     local time when the clocks go back, so its label is in UTC.
 */
public record PlannedRun(Instant at, String label) {
  private static final String ADDITIONAL = "now-";

  static PlannedRun of(Instant at) {
    return new PlannedRun(at, at.toString());
  }

  /** Returns the run that an operator has added to a cron or interval schedule. */
  static PlannedRun additional(Instant requestedAt) {
    return new PlannedRun(requestedAt, ADDITIONAL + requestedAt);
  }

  boolean isAdditional() {
    return label.startsWith(ADDITIONAL);
  }
}
