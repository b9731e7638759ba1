package dev.handofffence.internal.schedule;

import com.cronutils.model.definition.CronDefinitionBuilder;
import com.cronutils.model.time.ExecutionTime;
import com.cronutils.parser.CronParser;
import dev.handofffence.FenceException;
import dev.handofffence.internal.validation.Arguments;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.util.stream.IntStream;

/** A cron expression in local time. This is the only class that needs cron-utils. */
final class CronExpression {
  private static final CronParser PARSER =
      new CronParser(
          CronDefinitionBuilder.defineCron()
              .withMinutes()
              .withValidRange(0, 59)
              .withStrictRange()
              .and()
              .withHours()
              .withValidRange(0, 23)
              .withStrictRange()
              .and()
              .withDayOfMonth()
              .withValidRange(1, 31)
              .supportsL()
              .withStrictRange()
              .and()
              .withMonth()
              .withValidRange(1, 12)
              .withStrictRange()
              .and()
              .withDayOfWeek()
              .withValidRange(0, 7)
              .withMondayDoWValue(1)
              .withIntMapping(7, 0)
              .withStrictRange()
              .and()
              .instance());
  private static final ZonedDateTime MIDNIGHT = Instant.EPOCH.atZone(ZoneOffset.UTC);

  private final String text;
  private final ExecutionTime times;
  private final boolean everyHour;

  /** Parses fields that are separated by single spaces. */
  CronExpression(String text) {
    this.text = text;
    String[] fields = text.split(" ", -1);
    if (fields.length != 5) {
      throw invalid(
          "must have five fields (minute, hour, day of month, month, day of week), such as"
              + " '30 2 * * MON-FRI'. There is no seconds field; use Schedule.every() for seconds");
    } else if (text.contains("?")) {
      throw invalid("contains '?'; use '*' instead");
    } else if (!fields[2].equals("*") && !fields[4].equals("*")) {
      throw invalid(
          "restricts both day fields, which cron dialects interpret differently; set one to '*'");
    }
    // cron-utils reads SUN as 7, which is correct only at the end of a range. Use 0 elsewhere.
    this.times = parse(text.replaceAll("(?<!-)SUN(-SUN)?", "0"));
    ExecutionTime hours = parse("0 " + fields[1] + " * * *");
    this.everyHour = IntStream.range(0, 24).mapToObj(MIDNIGHT::plusHours).allMatch(hours::isMatch);
    if (times.nextExecution(MIDNIGHT).isEmpty()) {
      throw invalid("never fires; choose a day that exists in the month, or L for its last day");
    }
  }

  private ExecutionTime parse(String expression) {
    try {
      return ExecutionTime.forCron(PARSER.parse(expression));
    } catch (RuntimeException e) {
      throw invalid(
          "is invalid ("
              + e.getMessage()
              + "). Use minute 0-59, hour 0-23, day 1-31 or L, month 1-12 and day of week 0-7,"
              + " with ascending ranges");
    }
  }

  private FenceException invalid(String reason) {
    return Arguments.invalid("cron expression '" + text + "' " + reason);
  }

  boolean matchesEveryHour() {
    return everyHour;
  }

  LocalDateTime next(LocalDateTime after) {
    return times.nextExecution(after.atZone(ZoneOffset.UTC)).orElseThrow().toLocalDateTime();
  }
}
