package dev.handofffence.internal.sql;

import static org.jooq.impl.DSL.param;
import static org.jooq.impl.DSL.table;

import java.lang.reflect.Array;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jooq.DataType;
import org.jooq.Field;
import org.jooq.Param;
import org.jooq.impl.DSL;
import org.jspecify.annotations.Nullable;

/**
 * A column of an {@link ArrayTable}. Its values are extracted from a list of objects and sent as
 * one array parameter.
 *
 * @param <S> the type of the objects
 * @param <T> the type of the column
 * @param field refers to the column in SQL
 * @param parameter the array parameter
 * @param scalar a parameter for a single value, used instead of the array by statements that handle
 *     only one object
 * @param value extracts the column's value from an object
 */
public record ArrayColumn<S, T>(
    Field<T> field,
    Param<T[]> parameter,
    Param<T> scalar,
    Function<S, ? extends @Nullable T> value) {

  public static <S, T> ArrayColumn<S, T> of(
      String table, String name, DataType<T> type, Function<S, ? extends @Nullable T> value) {
    return new ArrayColumn<>(
        DSL.field(DSL.name(table, name), type),
        param(table + "_" + name, type.array()),
        param("single_" + name, type),
        value);
  }

  /**
   * Converts a duration to whole microseconds. Unlike an interval, a number does not depend on the
   * session's IntervalStyle.
   */
  public static @Nullable Long micros(@Nullable Duration duration) {
    return duration == null ? null : TimeUnit.MICROSECONDS.convert(duration);
  }

  /** Binds the values. If all are null, it sends an empty array, which unnest pads with nulls. */
  @SuppressWarnings("NullAway") // array elements may be null
  public void bind(Binds binds, List<? extends S> sources) {
    @SuppressWarnings("unchecked") // created with the class of T
    T[] values = (T[]) Array.newInstance(field.getType(), sources.size());
    boolean allNull = true;
    for (int i = 0; i < values.length; i++) {
      values[i] = value.apply(sources.get(i));
      allNull &= values[i] == null;
    }
    binds.set(parameter, allNull ? Arrays.copyOf(values, 0) : values);
  }

  void bindScalar(Binds binds, S source) {
    binds.setNullable(scalar, value.apply(source));
  }
}
