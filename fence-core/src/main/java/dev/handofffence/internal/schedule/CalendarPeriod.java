package dev.handofffence.internal.schedule;

import java.time.DayOfWeek;
import java.time.LocalDate;
import java.time.format.DateTimeFormatter;
import java.time.temporal.ChronoUnit;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** A day, an ISO week or a month. It has no time zone, so its label survives a change of zone. */
record CalendarPeriod(ChronoUnit unit, LocalDate firstDay) {
  private static final Pattern MONTH = Pattern.compile("\\d{4}-\\d\\d");
  private static final Pattern WEEK = Pattern.compile("\\d{4}-W\\d\\d");
  private static final Pattern DAY = Pattern.compile("\\d{4}-\\d\\d-\\d\\d");

  static CalendarPeriod containing(ChronoUnit unit, LocalDate day) {
    return new CalendarPeriod(
        unit,
        switch (unit) {
          case MONTHS -> day.withDayOfMonth(1);
          case WEEKS -> day.with(DayOfWeek.MONDAY);
          default -> day;
        });
  }

  /**
   * Returns the period that a {@linkplain #label label} names, or null if the text is null or is
   * not a period.
   */
  static @Nullable CalendarPeriod parse(@Nullable String label) {
    if (label == null) {
      return null;
    } else if (MONTH.matcher(label).matches()) {
      return new CalendarPeriod(ChronoUnit.MONTHS, LocalDate.parse(label + "-01"));
    } else if (WEEK.matcher(label).matches()) {
      return new CalendarPeriod(
          ChronoUnit.WEEKS, LocalDate.parse(label + "-1", DateTimeFormatter.ISO_WEEK_DATE));
    }
    return DAY.matcher(label).matches()
        ? new CalendarPeriod(ChronoUnit.DAYS, LocalDate.parse(label))
        : null;
  }

  /** Returns 2027-01-15, 2027-W02 or 2027-01. Job keys contain it, so it must not change. */
  String label() {
    return switch (unit) {
      case MONTHS -> firstDay.toString().substring(0, 7);
      case WEEKS -> firstDay.format(DateTimeFormatter.ISO_WEEK_DATE).substring(0, 8);
      default -> firstDay.toString();
    };
  }

  CalendarPeriod next() {
    return new CalendarPeriod(unit, firstDay.plus(1, unit));
  }
}
