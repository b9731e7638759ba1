package dev.handofffence.internal.schedule;

import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import dev.handofffence.internal.validation.Arguments;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.temporal.ChronoUnit;
import java.time.zone.ZoneRules;
import java.util.Locale;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Calculates when a schedule runs, from a cron expression or a fixed interval.
 *
 * @param expression a cron expression, or an ISO 8601 duration if {@code zone} is empty
 * @param start the earliest time of a run
 * @param cron returns the first run after an instant; null for an interval
 */
public record Recurrence(
    String expression, String zone, Instant start, @Nullable Function<Instant, PlannedRun> cron) {
  private static final Instant YEAR_3000 = Instant.parse("3000-01-01T00:00:00Z");

  /** Parses the columns of a stored schedule. */
  public static Recurrence of(String expression, String zone, Instant start) {
    return (zone.isEmpty() ? every(Duration.parse(expression)) : cron(expression, zone))
        .startingAt(start);
  }

  public static Recurrence every(Duration interval) {
    Arguments.between("interval", interval, Duration.ofSeconds(1), Duration.ofDays(366));
    if (interval.toNanosPart() != 0) {
      throw Arguments.invalid(
          "interval must be whole seconds, but was " + Arguments.format(interval));
    }
    return new Recurrence(interval.toString(), "", Instant.EPOCH, null);
  }

  public static Recurrence cron(String expression, String zone) {
    String normalized =
        Arguments.length("expression", expression, 1, 500)
            .strip()
            .replaceAll("\\s+", " ")
            .toUpperCase(Locale.ROOT);
    ZoneRules rules = rules(zone);
    try {
      return new Recurrence(
          normalized,
          zone,
          Instant.EPOCH,
          new CronRule(new CronExpression(normalized), rules)::next);
    } catch (NoClassDefFoundError e) {
      throw new FenceException(
          Problem.INVALID_REQUEST,
          "cron schedules need the dependency com.cronutils:cron-utils; on the module path, also"
              + " add 'requires com.cronutils'",
          e);
    }
  }

  private static ZoneRules rules(String zone) {
    try {
      return ZoneId.of(Arguments.length("zone", zone, 1, 100)).getRules();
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
    return new Recurrence(expression, zone, checkTime("start", time), cron);
  }

  /** Returns the first run after an instant. */
  public PlannedRun next(Instant after) {
    long from = Math.max(after.getEpochSecond(), start.getEpochSecond() - 1);
    if (cron != null) {
      return cron.apply(Instant.ofEpochSecond(from));
    }
    long interval = Duration.parse(expression).toSeconds();
    long elapsedIntervals = Math.floorDiv(from - start.getEpochSecond(), interval);
    return PlannedRun.of(start.plusSeconds((elapsedIntervals + 1) * interval));
  }
}
