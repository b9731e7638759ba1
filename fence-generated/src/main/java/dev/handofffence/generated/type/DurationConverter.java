package dev.handofffence.generated.type;

import java.time.Duration;
import java.time.temporal.ChronoUnit;
import org.jooq.impl.AbstractConverter;
import org.jooq.types.DayToSecond;
import org.jooq.types.YearToMonth;
import org.jooq.types.YearToSecond;
import org.jspecify.annotations.Nullable;

/**
 * Converts between {@code interval} columns and {@link Duration}. Intervals with months or years
 * are rejected, because their length varies.
 *
 * <p>In SQL, do not add an interval from this converter directly to a timestamp. jOOQ sends 24
 * hours as one day, and in PostgreSQL a day lasts 23 or 25 hours at a daylight saving transition.
 * Convert the interval to seconds first, with {@code make_interval(secs => extract(epoch from
 * ...))}.
 *
 * <p>jOOQ parses seconds as floating point, which can introduce small errors. This converter
 * removes those errors by rounding to microseconds, the precision of PostgreSQL.
 */
public final class DurationConverter extends AbstractConverter<YearToSecond, Duration> {

  private static final long serialVersionUID = 1L;

  /** Creates the converter. */
  public DurationConverter() {
    super(YearToSecond.class, Duration.class);
  }

  @Override
  public @Nullable Duration from(@Nullable YearToSecond interval) {
    if (interval == null) {
      return null;
    }
    if (interval.getYears() != 0 || interval.getMonths() != 0) {
      throw new IllegalArgumentException(
          "Cannot convert an interval with months or years to a Duration: " + interval);
    }
    long nanos = interval.toDuration().toNanos();
    return Duration.of(Math.floorDiv(nanos + 500, 1000), ChronoUnit.MICROS);
  }

  @Override
  public @Nullable YearToSecond to(@Nullable Duration duration) {
    if (duration == null) {
      return null;
    }
    Duration magnitude = duration.abs();
    DayToSecond time =
        new DayToSecond(
            0,
            Math.toIntExact(magnitude.toHours()),
            magnitude.toMinutesPart(),
            magnitude.toSecondsPart(),
            magnitude.toNanosPart());
    return new YearToSecond(new YearToMonth(), duration.isNegative() ? time.neg() : time);
  }
}
