package dev.handofffence.internal.sql;

import static java.util.Map.entry;
import static java.util.stream.Collectors.toMap;

import java.math.BigDecimal;
import java.sql.Array;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.temporal.ChronoUnit;
import java.util.Arrays;
import java.util.Map;
import java.util.UUID;
import org.jooq.Converter;
import org.jooq.EnumType;
import org.jooq.Field;
import org.jooq.JSONB;
import org.jooq.types.DayToSecond;
import org.jooq.types.YearToMonth;
import org.jooq.types.YearToSecond;
import org.jspecify.annotations.Nullable;
import org.postgresql.util.PGInterval;

/** Decodes one result column. The decoder is chosen by type when the statement is built. */
@FunctionalInterface
interface ColumnDecoder {

  /** Decoders by the Java type that a column has before its jOOQ converter is applied. */
  Map<Class<?>, ColumnDecoder> BY_TYPE =
      Map.ofEntries(
          entry(String.class, ResultSet::getString),
          entry(byte[].class, ResultSet::getBytes),
          entry(BigDecimal.class, ResultSet::getBigDecimal),
          entry(Boolean.class, nullable(ResultSet::getBoolean)),
          entry(Short.class, nullable(ResultSet::getShort)),
          entry(Integer.class, nullable(ResultSet::getInt)),
          entry(Long.class, nullable(ResultSet::getLong)),
          entry(Double.class, nullable(ResultSet::getDouble)),
          entry(UUID.class, (rows, column) -> rows.getObject(column, UUID.class)),
          entry(JSONB.class, (rows, column) -> JSONB.jsonbOrNull(rows.getString(column))),
          entry(Instant.class, ColumnDecoder::instant),
          entry(YearToSecond.class, ColumnDecoder::interval),
          entry(String[].class, ColumnDecoder::array),
          entry(UUID[].class, ColumnDecoder::array),
          entry(Integer[].class, ColumnDecoder::array),
          entry(Long[].class, ColumnDecoder::array));

  /** Reads a value of the current row. The column index starts at 1. */
  @Nullable Object read(ResultSet rows, int column) throws SQLException;

  /**
   * Returns the decoder of a column.
   *
   * @throws IllegalArgumentException if the column's type is not supported
   */
  static ColumnDecoder of(Field<?> field) {
    return of(field.getConverter(), field);
  }

  private static <T> ColumnDecoder of(Converter<T, ?> converter, Field<?> field) {
    Class<T> type = converter.fromType();
    ColumnDecoder raw = EnumType.class.isAssignableFrom(type) ? forEnum(type) : BY_TYPE.get(type);
    if (raw == null) {
      throw new IllegalArgumentException(
          "Column " + field.getName() + " has the unsupported type " + type.getName());
    }
    return (rows, column) -> converter.from(type.cast(raw.read(rows, column)));
  }

  /** Decodes a PostgreSQL enum. The decoder throws if a label is unknown. */
  private static ColumnDecoder forEnum(Class<?> type) {
    Map<String, Object> constants =
        Arrays.stream(type.getEnumConstants())
            .collect(toMap(constant -> ((EnumType) constant).getLiteral(), constant -> constant));
    return (rows, column) -> {
      String label = rows.getString(column);
      Object constant = label == null ? null : constants.get(label);
      if (label != null && constant == null) {
        throw new IllegalArgumentException(type.getSimpleName() + " has no constant " + label);
      }
      return constant;
    };
  }

  /** Maps SQL NULL to null for getters that return a primitive. */
  private static ColumnDecoder nullable(ColumnDecoder primitive) {
    return (rows, column) -> {
      Object value = primitive.read(rows, column);
      return rows.wasNull() ? null : value;
    };
  }

  private static @Nullable Instant instant(ResultSet rows, int column) throws SQLException {
    OffsetDateTime time = rows.getObject(column, OffsetDateTime.class);
    if (OffsetDateTime.MAX.equals(time) || OffsetDateTime.MIN.equals(time)) {
      throw new IllegalArgumentException("Cannot convert an infinite timestamp to an Instant");
    }
    return time == null ? null : time.toInstant();
  }

  private static @Nullable YearToSecond interval(ResultSet rows, int column) throws SQLException {
    // getObject(column, PGInterval.class) would turn null into a zero interval.
    PGInterval interval = (PGInterval) rows.getObject(column);
    return interval == null
        ? null
        : new YearToSecond(
            new YearToMonth(interval.getYears(), interval.getMonths()),
            dayToSecond(toDuration(interval)));
  }

  /**
   * Converts a duration to a jOOQ interval. The sign is applied separately, because jOOQ drops it
   * from durations of less than a second.
   */
  private static DayToSecond dayToSecond(Duration duration) {
    DayToSecond magnitude = DayToSecond.valueOf(duration.abs());
    return duration.isNegative() ? magnitude.neg() : magnitude;
  }

  private static Duration toDuration(PGInterval interval) {
    return Duration.ofDays(interval.getDays())
        .plusHours(interval.getHours())
        .plusMinutes(interval.getMinutes())
        .plusSeconds(interval.getWholeSeconds())
        .plus(interval.getMicroSeconds(), ChronoUnit.MICROS);
  }

  private static @Nullable Object array(ResultSet rows, int column) throws SQLException {
    Array array = rows.getArray(column);
    return array == null ? null : array.getArray();
  }
}
