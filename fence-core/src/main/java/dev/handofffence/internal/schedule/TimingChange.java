package dev.handofffence.internal.schedule;

import static dev.handofffence.generated.Tables.SCHEDULE;

import dev.handofffence.internal.sql.Row;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * Decides the next run of a stored schedule whose definition is replaced (protocol, "Schedules").
 *
 * @param old the schedule's row, with {@link FiringSql#NOW}
 */
record TimingChange(Row old, Recurrence timing) {
  boolean isChanged() {
    return !timing.expression().equals(old.get(SCHEDULE.EXPRESSION))
        || !timing.zone().equals(old.get(SCHEDULE.ZONE))
        || !timing.start().equals(old.get(SCHEDULE.STARTS_AT));
  }

  boolean hasDueRun() {
    return !old.get(SCHEDULE.NEXT_AT).isAfter(now());
  }

  PlannedRun nextRun() {
    PlannedRun stored = PlannedRun.nextOf(old);
    CalendarRule calendar = timing.calendarRule();
    if (!isChanged()) {
      return stored;
    } else if (calendar == null) {
      return hasDueRun() ? stored : timing.next(now());
    }
    CalendarPeriod period = calendar.period(stored.label());
    if (period != null && hasDueRun()) {
      return stored;
    }
    CalendarPeriod upcoming = calendar.periodAt(timing.next(now()).at());
    if (movesAFutureStart()) {
      period = upcoming;
    } else if (period == null) {
      CalendarPeriod planned = calendar.periodAt(stored.at());
      period = planned.firstDay().isBefore(upcoming.firstDay()) ? planned : upcoming;
    }
    while (calendar.hasRun(period, old)) {
      period = period.next();
    }
    return calendar.runOf(period);
  }

  /** Describes the change if it may add or drop a run. A run that keeps its period does neither. */
  @Nullable String warning() {
    PlannedRun stored = PlannedRun.nextOf(old);
    PlannedRun next = nextRun();
    boolean isSameRun =
        next.label().equals(stored.label())
            || (next.at().equals(stored.at()) && CalendarPeriod.parse(stored.label()) == null);
    return isSameRun
        ? null
        : "a change of the timing moved the next run from %s to %s"
            .formatted(stored.label(), next.label());
  }

  /** A start in the past has no effect, so that {@code startingAt(Instant.now())} is harmless. */
  private boolean movesAFutureStart() {
    Instant oldStart = old.get(SCHEDULE.STARTS_AT);
    return !timing.start().equals(oldStart)
        && (timing.start().isAfter(now()) || oldStart.isAfter(now()));
  }

  private Instant now() {
    return old.get(FiringSql.NOW);
  }
}
