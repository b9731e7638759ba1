package dev.handofffence.internal.sql;

import java.time.Duration;
import java.time.Instant;
import org.jooq.DataType;
import org.jooq.Field;
import org.jooq.impl.DSL;
import org.jooq.impl.SQLDataType;
import org.jooq.types.YearToSecond;

/**
 * Date and time arithmetic in SQL. Hot paths transfer timestamps as seconds since 1970 in a double,
 * which preserves microseconds until the year 2242.
 */
public final class Times {

  public static final DataType<Duration> INTERVAL =
      SQLDataType.INTERVAL.asConvertedDataType(
          Duration.class,
          interval -> interval == null ? null : interval.toDuration(),
          duration -> duration == null ? null : YearToSecond.valueOf(duration));

  private Times() {}

  /** Adds an interval. */
  public static Field<Instant> plus(Field<Instant> time, Field<Duration> interval) {
    return DSL.field("({0} + {1})", SQLDataType.INSTANT, time, interval);
  }

  /** Converts a timestamp to seconds since 1970, or an interval to seconds. */
  public static Field<Double> seconds(Field<?> time) {
    return SessionSettings.function("date_part", SQLDataType.DOUBLE, DSL.inline("epoch"), time);
  }

  /** Returns the seconds from one time to a later one. */
  public static Field<Double> secondsBetween(Field<Instant> from, Field<Instant> until) {
    return seconds(DSL.field("({0} - {1})", until, from));
  }

  /** Converts seconds since 1970 to a timestamp. Accepts infinite values. */
  public static Field<Instant> since1970(Field<Double> seconds) {
    return SessionSettings.function("to_timestamp", SQLDataType.INSTANT, seconds);
  }

  public static Field<Instant> plusSeconds(Field<Instant> time, Field<? extends Number> seconds) {
    return DSL.field("({0} + make_interval(secs => {1}))", SQLDataType.INSTANT, time, seconds);
  }

  /** Returns the database's clock minus a fixed duration, in whole seconds. */
  public static Field<Instant> ago(Duration duration) {
    return plusSeconds(SessionSettings.clock(), DSL.inline(-duration.toSeconds()));
  }

  public static Field<Instant> plusMicros(Field<Instant> time, Field<Long> micros) {
    return plus(time, ofMicros(micros));
  }

  /** Converts microseconds to an interval. */
  public static Field<Duration> ofMicros(Field<Long> micros) {
    return DSL.field("({0} * interval '1 microsecond')", INTERVAL, micros);
  }
}
