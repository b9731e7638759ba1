package dev.handofffence.internal.schedule;

import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import dev.handofffence.Schedule;
import dev.handofffence.internal.validation.Arguments;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalTime;
import java.time.ZoneId;
import java.time.temporal.ChronoUnit;
import java.util.Locale;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Calculates when a schedule runs, from a calendar rule, a cron expression or a fixed interval. */
public final class Recurrence {
  private static final Instant YEAR_3000 = Instant.parse("3000-01-01T00:00:00Z");

  private final String expression;
  private final String zone;
  private final Instant start;

  // At most one of these is set. With neither, the expression is an interval and the zone is empty.
  private final @Nullable CronRule cron;
  private final @Nullable CalendarRule calendar;

  private Recurrence(
      String expression,
      String zone,
      Instant start,
      @Nullable CronRule cron,
      @Nullable CalendarRule calendar) {
    this.expression = expression;
    this.zone = zone;
    this.start = start;
    this.cron = cron;
    this.calendar = calendar;
  }

  static Recurrence of(Schedule schedule) {
    return of(schedule.expression(), schedule.zone().orElse(""), schedule.start());
  }

  static Recurrence of(String expression, String zone, Instant start) {
    if (zone.isEmpty()) {
      return every(Duration.parse(expression)).startingAt(start);
    }
    CalendarRule calendar = CalendarRule.parse(expression, zoneId(zone));
    return calendar == null
        ? cron(expression, zone).startingAt(start)
        : new Recurrence(expression, zone, start, null, calendar);
  }

  /**
   * Creates a calendar rule.
   *
   * @param days "daily", "weekly on MONDAY" or "monthly on day 1"
   */
  public static Recurrence calendar(String days, LocalTime time, String zone) {
    if (!time.equals(time.truncatedTo(ChronoUnit.SECONDS))) {
      throw Arguments.invalid("time must be whole seconds, but was " + time);
    }
    return of(days + " at " + time, Arguments.length("zone", zone, 1, 100), Instant.EPOCH);
  }

  public static Recurrence every(Duration interval) {
    Arguments.between("interval", interval, Duration.ofSeconds(1), Duration.ofDays(366));
    if (interval.toNanosPart() != 0) {
      throw Arguments.invalid(
          "interval must be whole seconds, but was " + Arguments.format(interval));
    }
    return new Recurrence(interval.toString(), "", Instant.EPOCH, null, null);
  }

  public static Recurrence cron(String expression, String zone) {
    String normalized =
        Arguments.length("expression", expression, 1, 500)
            .strip()
            .replaceAll("\\s+", " ")
            .toUpperCase(Locale.ROOT);
    CronRule rule = new CronRule(new CronExpression(normalized), zoneId(zone).getRules());
    return new Recurrence(normalized, zone, Instant.EPOCH, rule, null);
  }

  private static ZoneId zoneId(String zone) {
    try {
      return ZoneId.of(Arguments.length("zone", zone, 1, 100));
    } catch (DateTimeException e) {
      throw new FenceException(
          Problem.INVALID_REQUEST,
          "zone must be a time zone ID such as Europe/Berlin or UTC, but was '" + zone + "'",
          e);
    }
  }

  /** Checks that a time is in the years 1970 to 2999, and truncates it to seconds. */
  public static Instant checkTime(String name, Instant time) {
    if (time.isBefore(Instant.EPOCH) || !time.isBefore(YEAR_3000)) {
      throw Arguments.invalid(name + " must be in the years 1970 to 2999, but was " + time);
    }
    return time.truncatedTo(ChronoUnit.SECONDS);
  }

  public Recurrence startingAt(Instant time) {
    return new Recurrence(expression, zone, checkTime("start", time), cron, calendar);
  }

  /** Returns the first run after an instant. */
  public PlannedRun next(Instant after) {
    long from = Math.max(after.getEpochSecond(), start.getEpochSecond() - 1);
    if (cron != null) {
      return cron.next(Instant.ofEpochSecond(from));
    } else if (calendar != null) {
      return calendar.runOf(calendar.firstPlannedAfter(Instant.ofEpochSecond(from)));
    }
    long interval = Duration.parse(expression).toSeconds();
    long elapsedIntervals = Math.floorDiv(from - start.getEpochSecond(), interval);
    return PlannedRun.of(start.plusSeconds((elapsedIntervals + 1) * interval));
  }

  /**
   * Returns the run that follows another. A calendar schedule, which runs once per day, week or
   * month, normally continues with the next such period, however late that is, so that none is
   * missed. It skips ahead only if it has been given a later start than that period. Any other
   * schedule continues with its first run after both the given one and the last change of its
   * timing ({@code changedAt}), because a new timing does not apply to the past.
   */
  PlannedRun successor(PlannedRun run, Instant changedAt) {
    CalendarPeriod period = CalendarPeriod.parse(run.label());
    if (calendar != null && period != null) {
      PlannedRun following = calendar.runOf(period.next());
      // A period that was already due at the change still runs, even if it precedes the new start.
      boolean awaitsStart = run.at().isBefore(start) && following.at().isBefore(start);
      if (!awaitsStart || !following.at().isAfter(changedAt)) {
        return following;
      }
    }
    return next(run.at().isBefore(changedAt) ? changedAt : run.at());
  }

  /**
   * Whether a run must not wait behind a backlog of other schedules, because the next one follows
   * within an hour, or because a delay would skip it.
   */
  boolean isUrgent(PlannedRun run, Schedule.CatchUp catchUp) {
    return catchUp == Schedule.CatchUp.NONE
        || (calendar == null && next(run.at()).at().isBefore(run.at().plus(Duration.ofHours(1))));
  }

  /** Returns the calendar rule or cron expression, or the interval in ISO 8601 format. */
  public String expression() {
    return expression;
  }

  /** Returns the time zone ID, which is empty for an interval. */
  public String zone() {
    return zone;
  }

  /** Returns the earliest time of a run. */
  public Instant start() {
    return start;
  }

  public boolean isCalendar() {
    return calendar != null;
  }

  /**
   * Returns the name of a calendar schedule's current day, week or month, such as {@code 2026-12}.
   * Returns empty for other schedules, and if this JVM does not know the zone, because the schedule
   * must stay visible to operators.
   */
  public static Optional<String> currentPeriod(String expression, String zone, Instant now) {
    try {
      return zone.isEmpty()
          ? Optional.empty()
          : Optional.ofNullable(CalendarRule.parse(expression, ZoneId.of(zone)))
              .map(rule -> rule.periodAt(now).label());
    } catch (DateTimeException e) {
      return Optional.empty();
    }
  }

  @Nullable CalendarRule calendarRule() {
    return calendar;
  }
}
