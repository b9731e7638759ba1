package dev.handofffence.internal.schedule;

import java.time.DayOfWeek;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.ZoneId;
import java.time.temporal.ChronoUnit;
import java.time.zone.ZoneOffsetTransition;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Plans exactly one run of a schedule in each day, week or month, which is the run's
 * <em>period</em>. A run's <em>label</em>, such as {@code 2026-12}, is the end of its job's key.
 *
 * @param day the day within the period, from 1; a month that is too short uses its last day
 */
record CalendarRule(ChronoUnit unit, int day, LocalTime time, ZoneId zone) {
  private static final Pattern EXPRESSION =
      Pattern.compile("(?:daily|weekly on (\\w+)|monthly on day (\\d+)) at (.+)");
  private static final Pattern LOCAL_TIME = Pattern.compile("([\\d-]{10})T[\\d:]+");

  static boolean isRule(String expression) {
    return EXPRESSION.matcher(expression).matches();
  }

  /** Returns null if the expression is not a calendar rule. */
  static @Nullable CalendarRule parse(String expression, ZoneId zone) {
    Matcher match = EXPRESSION.matcher(expression);
    if (!match.matches()) {
      return null;
    }
    LocalTime time = LocalTime.parse(match.group(3));
    if (match.group(1) != null) {
      int day = DayOfWeek.valueOf(match.group(1)).getValue();
      return new CalendarRule(ChronoUnit.WEEKS, day, time, zone);
    }
    return match.group(2) == null
        ? new CalendarRule(ChronoUnit.DAYS, 1, time, zone)
        : new CalendarRule(ChronoUnit.MONTHS, Integer.parseInt(match.group(2)), time, zone);
  }

  CalendarPeriod periodAt(Instant instant) {
    return CalendarPeriod.containing(unit, LocalDate.ofInstant(instant, zone));
  }

  /**
   * Returns the period of this rule in which a run falls that may have been planned under another
   * timing, such as a cron expression that this rule has replaced. If the run's label has a local
   * date or a period of this rule's length, that decides, even if this rule has another time zone.
   * Otherwise the run's time does.
   */
  CalendarPeriod periodOf(PlannedRun run) {
    CalendarPeriod named = CalendarPeriod.parse(run.label());
    if (named != null && (named.unit() == unit || named.unit() == ChronoUnit.DAYS)) {
      return CalendarPeriod.containing(unit, named.firstDay());
    }
    Matcher local = LOCAL_TIME.matcher(run.label());
    return local.matches()
        ? CalendarPeriod.containing(unit, LocalDate.parse(local.group(1)))
        : periodAt(run.at());
  }

  /** Returns the period that a label names, or null unless it is a period of this rule's length. */
  @Nullable CalendarPeriod period(String label) {
    CalendarPeriod period = CalendarPeriod.parse(label);
    return period != null && period.unit() == unit ? period : null;
  }

  /** Returns the first period whose run is planned after an instant. */
  CalendarPeriod firstPlannedAfter(Instant after) {
    CalendarPeriod period = periodAt(after);
    while (!runOf(period).at().isAfter(after)) {
      period = period.next();
    }
    return period;
  }

  /**
   * Returns a period's run. If daylight saving time skips the local time, the run is at the end of
   * the gap. If the local time occurs twice, the run is at the first occurrence.
   */
  PlannedRun runOf(CalendarPeriod period) {
    int offset = Math.min(day, period.firstDay().lengthOfMonth()) - 1;
    LocalDateTime local = period.firstDay().plusDays(offset).atTime(time);
    ZoneOffsetTransition transition = zone.getRules().getTransition(local);
    boolean isSkipped = transition != null && transition.isGap();
    return new PlannedRun(
        isSkipped ? transition.getInstant() : local.atZone(zone).toInstant(), period.label());
  }

  /**
   * Whether a period overlaps or precedes that of the schedule's last run, and so must not run
   * again. Job keys alone would not prevent a second job, because a key is unique only within one
   * contract, and changes with the length of the period.
   */
  boolean hasRun(CalendarPeriod period, @Nullable PlannedRun lastRun) {
    if (lastRun == null) {
      return false;
    }
    CalendarPeriod last = CalendarPeriod.parse(lastRun.label());
    return period.firstDay().isBefore((last == null ? periodOf(lastRun) : last).next().firstDay());
  }
}
