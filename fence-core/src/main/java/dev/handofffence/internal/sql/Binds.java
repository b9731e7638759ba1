package dev.handofffence.internal.sql;

import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.Types;
import java.time.Instant;
import java.util.Arrays;
import java.util.Objects;
import java.util.UUID;
import org.jooq.Param;
import org.jspecify.annotations.Nullable;
import org.postgresql.PGConnection;
import org.postgresql.util.PGobject;

/**
 * The values of named parameters. Every value is sent with an explicit type, because an unspecified
 * type costs an extra round trip once the statement is prepared.
 */
public final class Binds {

  private static final String[] NO_NAMES = {};
  private static final @Nullable Object[] NO_VALUES = {};
  private static final int INITIAL_CAPACITY = 12;

  /** A linear search is cheaper than allocating a map for each round trip. */
  private String[] names = NO_NAMES;

  private @Nullable Object[] values = NO_VALUES;
  private int size;

  /** Binds a value. A nullable value is sent as an array with one element. */
  public <T> Binds set(Param<T> parameter, T value) {
    return put(nameOf(parameter), value);
  }

  public Binds set(Param<Long[]> parameter, long[] values) {
    return put(nameOf(parameter), values);
  }

  /** Binds a value that may be null. */
  <T> Binds setNullable(Param<T> parameter, @Nullable T value) {
    return put(nameOf(parameter), value == null ? new Null(parameter.getType()) : value);
  }

  private record Null(Class<?> type) {}

  private Binds put(String name, @Nullable Object value) {
    int index = indexOf(name);
    if (index == -1) {
      index = add(name);
    }
    values[index] = value;
    return this;
  }

  private int add(String name) {
    if (size == names.length) {
      int capacity = Math.max(INITIAL_CAPACITY, 2 * size);
      names = Arrays.copyOf(names, capacity);
      values = Arrays.copyOf(values, capacity);
    }
    names[size] = name;
    return size++;
  }

  private int indexOf(String name) {
    for (int i = 0; i < size; i++) {
      if (names[i].equals(name)) {
        return i;
      }
    }
    return -1;
  }

  Object get(String name) {
    int index = indexOf(name);
    if (index == -1) {
      throw new IllegalStateException("No value for parameter " + name);
    }
    Object value = values[index];
    if (value == null) {
      throw new IllegalStateException(
          "Parameter " + name + " is null; send it as an array element or inline it");
    }
    return value;
  }

  void bind(PreparedStatement statement, int index, String name) throws SQLException {
    Object value = get(name);
    if (value instanceof String text) {
      statement.setObject(index, typed(String.class, text));
    } else if (value instanceof Null typedNull) {
      statement.setObject(index, typed(typedNull.type, null));
    } else if (value instanceof Instant time) {
      statement.setObject(index, typed(Instant.class, time.toString()));
    } else if (value instanceof Long number) {
      statement.setLong(index, number);
    } else if (value instanceof Integer number) {
      statement.setInt(index, number);
    } else if (value instanceof Short number) {
      statement.setShort(index, number);
    } else if (value instanceof UUID uuid) {
      statement.setObject(index, uuid, Types.OTHER);
    } else if (value instanceof byte[] bytes) {
      statement.setBytes(index, bytes);
    } else if (value instanceof Boolean flag) {
      statement.setBoolean(index, flag);
    } else if (value instanceof Double number) {
      statement.setDouble(index, number);
    } else if (value instanceof Object[] array) {
      statement.setArray(
          index,
          statement
              .getConnection()
              .createArrayOf(typeName(array.getClass().getComponentType()), array));
    } else if (value instanceof long[] array) {
      setArray(statement, index, "bigint", array);
    } else if (value instanceof int[] array) {
      setArray(statement, index, "integer", array);
    } else if (value instanceof double[] array) {
      setArray(statement, index, "double precision", array);
    } else {
      throw new IllegalStateException("Parameter " + name + " has an unsupported type");
    }
  }

  /** {@code setString} sends no type if the JDBC URL has {@code stringtype=unspecified}. */
  private static PGobject typed(Class<?> type, @Nullable String value) throws SQLException {
    PGobject text = new PGobject();
    text.setType(typeName(type));
    text.setValue(value);
    return text;
  }

  /** Sends a primitive array in binary format, without boxing. */
  private static void setArray(PreparedStatement statement, int index, String type, Object array)
      throws SQLException {
    PGConnection connection = statement.getConnection().unwrap(PGConnection.class);
    statement.setArray(index, connection.createArrayOf(type, array));
  }

  private static String typeName(Class<?> element) {
    if (element == String.class) {
      return "text";
    } else if (element == UUID.class) {
      return "uuid";
    } else if (element == Long.class) {
      return "int8";
    } else if (element == Integer.class) {
      return "int4";
    } else if (element == Short.class) {
      return "int2";
    } else if (element == Double.class) {
      return "float8";
    } else if (element == byte[].class) {
      return "bytea";
    } else if (element == Instant.class) {
      return "timestamptz";
    } else if (element == Boolean.class) {
      return "bool";
    }
    throw new IllegalStateException("Arrays of " + element.getName() + " are not supported");
  }

  private static String nameOf(Param<?> parameter) {
    return Objects.requireNonNull(parameter.getParamName(), "The parameter has no name");
  }
}
