package dev.handofffence.internal.schedule;

import dev.handofffence.FenceException;
import dev.handofffence.internal.validation.Arguments;
import java.time.DayOfWeek;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.Month;
import java.time.YearMonth;
import java.time.temporal.ChronoUnit;
import java.util.BitSet;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** A cron expression in local time. Each field is the set of its matching values. */
final class CronExpression {
  /** An element of a list: a value, or a range or asterisk with an optional step. */
  private static final Pattern ELEMENT =
      Pattern.compile("(?<value>\\w+)|(?:\\*|(?<from>\\w+)-(?<to>\\w+))(?:/(?<step>\\d{1,2}))?");

  /** The bit of {@link #days} that stands for the last day of the month. */
  private static final int LAST_DAY = 0;

  private static final int SUNDAY = 7;

  /**
   * The start of the two years whose runs {@link #longestPeriod} examines. They include both
   * lengths of February and a turn of the year.
   */
  private static final LocalDate SAMPLE_START = LocalDate.of(2023, 1, 1);

  private enum Part {
    MINUTE(0, 59),
    HOUR(0, 23),
    DAY(1, 31),
    MONTH(1, 12),
    WEEKDAY(0, SUNDAY);

    final int min;
    final int max;

    Part(int min, int max) {
      this.min = min;
      this.max = max;
    }
  }

  private final String text;
  private final BitSet minutes;
  private final BitSet hours;
  private final BitSet days;
  private final BitSet months;
  private final BitSet weekdays;
  private final @Nullable ChronoUnit period;

  /** Parses upper-case fields that are separated by single spaces. */
  CronExpression(String text) {
    this.text = text;
    String[] fields = text.split(" ", -1);
    if (fields.length != 5) {
      throw invalid(
          text,
          "must have five fields (minute, hour, day of month, month, day of week), such as"
              + " '30 2 * * MON-FRI'. There is no seconds field; use Schedule.every() for seconds");
    } else if (text.contains("?")) {
      throw invalid(text, "contains '?'; use '*' instead");
    } else if (!fields[2].equals("*") && !fields[4].equals("*")) {
      throw invalid(
          text,
          "restricts both day fields, which cron dialects interpret differently; set one to '*'");
    }
    this.minutes = parse(fields[0], Part.MINUTE);
    this.hours = parse(fields[1], Part.HOUR);
    this.days = parse(fields[2], Part.DAY);
    this.months = parse(fields[3], Part.MONTH);
    this.weekdays = parse(fields[4], Part.WEEKDAY);
    int firstDay = days.nextSetBit(0);
    if (months.stream().allMatch(month -> Month.of(month).maxLength() < firstDay)) {
      throw invalid(
          text, "never fires; choose a day that exists in the month, or L for its last day");
    }
    this.period = longestPeriod();
  }

  /**
   * Returns the longest calendar period (month, week or day) in which the expression never fires
   * twice, or null if it can fire several times a day.
   */
  private @Nullable ChronoUnit longestPeriod() {
    if (minutes.cardinality() > 1 || hours.cardinality() > 1) {
      return null;
    }
    List<LocalDate> dates =
        SAMPLE_START.datesUntil(SAMPLE_START.plusYears(2)).filter(this::matches).toList();
    if (dates.stream().map(YearMonth::from).distinct().count() == dates.size()) {
      return ChronoUnit.MONTHS;
    }
    // Two dates that are less than a week apart fall into the same week in some year.
    boolean canShareAWeek =
        IntStream.range(1, dates.size())
            .anyMatch(i -> dates.get(i).isBefore(dates.get(i - 1).plusWeeks(1)));
    return canShareAWeek ? ChronoUnit.DAYS : ChronoUnit.WEEKS;
  }

  /**
   * Returns the text that identifies a run in the key of its job: the name of its day, week or
   * month, or its local time if the expression can fire several times a day. A daily run thus keeps
   * its key if it is moved to another time of the day.
   */
  String label(LocalDateTime run) {
    return period == null
        ? run.toString()
        : CalendarPeriod.containing(period, run.toLocalDate()).label();
  }

  private BitSet parse(String field, Part part) {
    BitSet values = new BitSet();
    for (String element : field.split(",", -1)) {
      Matcher match = ELEMENT.matcher(element);
      if (part == Part.DAY && element.equals("L")) {
        values.set(LAST_DAY);
      } else if (!match.matches()) {
        throw invalidElement(element);
      } else if (match.group("value") != null) {
        values.set(value(element, part));
      } else {
        addRange(values, match, part);
      }
    }
    // Cron has both 0 and 7 for Sunday, but matches() uses DayOfWeek, which has only 7.
    if (part == Part.WEEKDAY && values.get(0)) {
      values.set(SUNDAY);
    }
    return values;
  }

  private void addRange(BitSet values, Matcher range, Part part) {
    int from = range.group("from") == null ? part.min : value(range.group("from"), part);
    int to = range.group("to") == null ? part.max : value(range.group("to"), part);
    int step = range.group("step") == null ? 1 : Integer.parseInt(range.group("step"));
    // SUN is parsed as 0. At the end of a range such as FRI-SUN, it has to be 7.
    if (from > 0 && "SUN".equals(range.group("to"))) {
      to = SUNDAY;
    }
    if (from > to || step < 1 || step > part.max) {
      throw invalidElement(range.group());
    }
    for (int value = from; value <= to; value += step) {
      values.set(value);
    }
  }

  private int value(String word, Part part) {
    int value = word.matches("\\d{1,2}") ? Integer.parseInt(word) : -1;
    if (word.length() == 3 && part == Part.MONTH) {
      for (Month month : Month.values()) {
        value = month.name().startsWith(word) ? month.getValue() : value;
      }
    } else if (word.length() == 3 && part == Part.WEEKDAY) {
      for (DayOfWeek day : DayOfWeek.values()) {
        value = day.name().startsWith(word) ? day.getValue() % SUNDAY : value;
      }
    }
    if (value < part.min || value > part.max) {
      throw invalidElement(word);
    }
    return value;
  }

  private FenceException invalidElement(String element) {
    return invalid(
        text,
        "is invalid at '"
            + element
            + "'. Use minute 0-59, hour 0-23, day 1-31 or L, month 1-12 and day of week 0-7, with"
            + " ascending ranges. A step follows * or a range, as in 5-59/15");
  }

  private static FenceException invalid(String text, String reason) {
    return Arguments.invalid("cron expression '" + text + "' " + reason);
  }

  boolean matchesEveryHour() {
    return hours.cardinality() == 24;
  }

  LocalDateTime next(LocalDateTime after) {
    LocalDateTime time = after.truncatedTo(ChronoUnit.MINUTES).plusMinutes(1);
    while (true) {
      int minute = minutes.nextSetBit(time.getMinute());
      if (!matches(time.toLocalDate())) {
        time = time.truncatedTo(ChronoUnit.DAYS).plusDays(1);
      } else if (minute < 0 || !hours.get(time.getHour())) {
        time = time.truncatedTo(ChronoUnit.HOURS).plusHours(1);
      } else {
        return time.withMinute(minute);
      }
    }
  }

  private boolean matches(LocalDate date) {
    int day = date.getDayOfMonth();
    return months.get(date.getMonthValue())
        && weekdays.get(date.getDayOfWeek().getValue())
        && (days.get(day) || (days.get(LAST_DAY) && day == date.lengthOfMonth()));
  }
}
