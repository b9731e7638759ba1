package dev.handofffence.internal.sql;

import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.Arrays;
import java.util.List;
import org.jooq.Field;
import org.jspecify.annotations.Nullable;

/** Decodes the result set of one statement. Immutable. */
public final class RowDecoder {

  private static final @Nullable Object[] NO_VALUES = {};

  private final Field<?>[] fields;
  private final ColumnDecoder[] decoders;

  public RowDecoder(List<? extends Field<?>> fields) {
    this.fields = fields.toArray(Field<?>[]::new);
    this.decoders = fields.stream().map(ColumnDecoder::of).toArray(ColumnDecoder[]::new);
  }

  Field<?> field(int index) {
    return fields[index];
  }

  public int width() {
    return fields.length;
  }

  /**
   * Reads all rows.
   *
   * @throws IllegalStateException if the column count differs from the statement's
   */
  public Rows decode(ResultSet rows) throws SQLException {
    requireWidth(rows.getMetaData().getColumnCount());
    @Nullable Object[] values = NO_VALUES;
    int size = 0;
    while (rows.next()) {
      values = ensureCapacity(values, (size + 1) * width());
      read(rows, values, size++ * width());
    }
    return new Rows(this, values, size);
  }

  private void requireWidth(int found) {
    if (found != width()) {
      throw new IllegalStateException(
          "Expected the columns " + names() + ", but found " + found + " columns");
    }
  }

  private @Nullable Object[] ensureCapacity(@Nullable Object[] values, int needed) {
    if (needed <= values.length) {
      return values;
    }
    // Most statements return one row, so start small and grow quickly.
    return Arrays.copyOf(values, Math.max(width(), 4 * values.length));
  }

  private void read(ResultSet rows, @Nullable Object[] target, int offset) throws SQLException {
    for (int i = 0; i < decoders.length; i++) {
      target[offset + i] = decoders[i].read(rows, i + 1);
    }
  }

  /**
   * Finds a column by identity, then by name, then by qualified name.
   *
   * @throws IllegalArgumentException if the column is missing or ambiguous
   */
  public int indexOf(Field<?> field) {
    for (int i = 0; i < fields.length; i++) {
      if (fields[i] == field) {
        return i;
      }
    }
    return indexByName(field);
  }

  private int indexByName(Field<?> field) {
    int found = -1;
    for (int i = 0; i < fields.length; i++) {
      if (fields[i].getName().equals(field.getName())) {
        if (found != -1) {
          return indexByQualifiedName(field);
        }
        found = i;
      }
    }
    return require(found, field);
  }

  private int indexByQualifiedName(Field<?> field) {
    int found = -1;
    for (int i = 0; i < fields.length; i++) {
      if (fields[i].getQualifiedName().equals(field.getQualifiedName())) {
        found = i;
      }
    }
    return require(found, field);
  }

  private int require(int found, Field<?> field) {
    if (found == -1) {
      throw new IllegalArgumentException(
          "No column " + field.getQualifiedName() + " among " + names());
    }
    return found;
  }

  private List<String> names() {
    return Arrays.stream(fields).map(Field::getName).toList();
  }
}
