package dev.handofffence.internal.sql;

import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.time.Instant;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.StringJoiner;
import java.util.UUID;
import org.jooq.Param;
import org.jooq.impl.DSL;
import org.jspecify.annotations.Nullable;
import org.postgresql.util.PGobject;

/**
 * The values for the named parameters of a {@link Script}. Every value is sent with its PostgreSQL
 * type. Otherwise the driver would need an extra round trip to ask the server for the type.
 */
public final class Binds {

  private static final Map<Class<?>, String> TYPE_NAMES =
      Map.of(
          String.class, "text",
          UUID.class, "uuid",
          Long.class, "int8",
          Integer.class, "int4",
          Short.class, "int2",
          Double.class, "float8",
          byte[].class, "bytea",
          Instant.class, "timestamptz",
          Boolean.class, "bool");

  private final Map<String, Object> valuesByName = new HashMap<>(32);

  private record TypedNull(Class<?> type) {}

  /** Sets a parameter, replacing its previous value. The value must not be null. */
  public <T> Binds set(Param<T> parameter, T value) {
    return put(parameter, value);
  }

  public Binds set(Param<Long[]> parameter, long[] values) {
    return put(parameter, Arrays.stream(values).boxed().toArray(Long[]::new));
  }

  public <T> Binds setNullable(Param<T> parameter, @Nullable T value) {
    return put(parameter, value == null ? new TypedNull(parameter.getType()) : value);
  }

  private Binds put(Param<?> parameter, Object value) {
    valuesByName.put(parameter.getParamName(), value);
    return this;
  }

  /** Returns a value as jOOQ's execute listeners see it. */
  Param<?> toParam(String name) {
    Object value = get(name);
    return value instanceof TypedNull typedNull
        ? DSL.val((Object) null, typedNull.type)
        : DSL.val(value);
  }

  private Object get(String name) {
    Object value = valuesByName.get(name);
    if (value == null) {
      throw new IllegalStateException("No value for parameter " + name);
    }
    return value;
  }

  /** Binds the value of the named parameter to the placeholder at {@code index}. */
  void bind(PreparedStatement statement, int index, String name) throws SQLException {
    Object value = get(name);
    switch (value) {
      case String _, Instant _ ->
          statement.setObject(index, typed(value.getClass(), value.toString()));
      case TypedNull typedNull -> statement.setObject(index, typed(typedNull.type, null));
      case Instant[] _, UUID[] _ -> {
        String arrayType = "_" + typeName(value.getClass().getComponentType());
        statement.setObject(index, typed(arrayType, literal((Object[]) value)));
      }
      case Object[] array -> {
        String elementType = typeName(array.getClass().getComponentType());
        statement.setArray(index, statement.getConnection().createArrayOf(elementType, array));
      }
      default -> statement.setObject(index, value);
    }
  }

  /**
   * Wraps a value with its PostgreSQL type. Even strings need this, because the driver sends them
   * without a type if the JDBC URL has {@code stringtype=unspecified}.
   */
  private static PGobject typed(Class<?> type, @Nullable String value) throws SQLException {
    return typed(typeName(type), value);
  }

  private static PGobject typed(String type, @Nullable String value) throws SQLException {
    PGobject object = new PGobject();
    object.setType(type);
    object.setValue(value);
    return object;
  }

  /**
   * Returns the array literal of values that need no quotes. A run of equal values is formatted
   * only once, because the rows of a batch often share their timestamps.
   */
  private static String literal(@Nullable Object[] values) {
    StringJoiner literal = new StringJoiner(",", "{", "}");
    Object previous = null;
    String text = "NULL";
    for (Object value : values) {
      if (!Objects.equals(value, previous)) {
        text = value == null ? "NULL" : value.toString();
        previous = value;
      }
      literal.add(text);
    }
    return literal.toString();
  }

  private static String typeName(Class<?> type) {
    return Objects.requireNonNull(TYPE_NAMES.get(type), () -> "Cannot bind values of " + type);
  }
}
