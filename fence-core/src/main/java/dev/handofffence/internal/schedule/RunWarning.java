package dev.handofffence.internal.schedule;

import dev.handofffence.Problem;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reports that a run of a schedule may have been added or dropped. */
final class RunWarning {
  private static final Logger LOG = LoggerFactory.getLogger(RunWarning.class);
  private static final String CODE = Problem.SCHEDULE_RUNS_CHANGED.code();

  private RunWarning() {}

  static void log(StoredSchedule schedule, String warning) {
    LOG.warn(
        "{}: a schedule of contract {} may run too often or too rarely: {}",
        CODE,
        schedule.contract(),
        warning);
  }

  /** Returns the text that the schedule stores for operators. */
  static String stored(String warning) {
    return CODE + ": " + warning;
  }

  /** Reverses {@link #stored}. Returns an empty text for no warning. */
  static String text(@Nullable String stored) {
    return stored == null ? "" : stored.substring(stored("").length());
  }
}
