package dev.handofffence.internal.sql;

import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import org.jooq.Field;
import org.jspecify.annotations.Nullable;

/** Converts the JDBC result set of one query to {@link Rows}. Thread-safe. */
final class RowDecoder {
  /**
   * The size limit of the cache in {@link #indexOf}. Fields are normally constants, but a caller
   * could create a new one for each call.
   */
  private static final int MAX_REMEMBERED_FIELDS = 128;

  private final List<Field<?>> fields;
  private final List<String> names;
  private final List<ColumnDecoder> decoders;

  /** The results of {@link #indexOf} so far. The map is replaced, never modified. */
  private volatile IdentityHashMap<Field<?>, Integer> indexes = new IdentityHashMap<>();

  RowDecoder(List<? extends Field<?>> fields) {
    this.fields = List.copyOf(fields);
    this.names = fields.stream().map(Field::getName).toList();
    this.decoders = fields.stream().map(ColumnDecoder::of).toList();
  }

  List<Field<?>> fields() {
    return fields;
  }

  /** Reads all rows into memory. */
  Rows decode(ResultSet resultSet) throws SQLException {
    int columnCount = resultSet.getMetaData().getColumnCount();
    if (columnCount != fields.size()) {
      throw new IllegalStateException(
          "Expected the columns " + names + ", but found " + columnCount + " columns");
    }
    List<Row> rows = new ArrayList<>();
    while (resultSet.next()) {
      @Nullable Object[] values = new Object[columnCount];
      for (int i = 0; i < columnCount; i++) {
        values[i] = decoders.get(i).read(resultSet, i + 1);
      }
      rows.add(new Row(this, values));
    }
    return new Rows(rows);
  }

  /**
   * Returns the index of a column. Callers usually pass the same object that the query selected.
   * Any other field is matched by name, or by qualified name if several columns share the name.
   *
   * @throws IllegalArgumentException if no column matches
   */
  int indexOf(Field<?> field) {
    Integer known = indexes.get(field);
    if (known != null) {
      return known;
    }
    int index = find(field);
    if (indexes.size() < MAX_REMEMBERED_FIELDS) {
      IdentityHashMap<Field<?>, Integer> copy = new IdentityHashMap<>(indexes);
      copy.put(field, index);
      indexes = copy;
    }
    return index;
  }

  @SuppressWarnings("ReferenceEquality")
  private int find(Field<?> field) {
    for (int i = 0; i < fields.size(); i++) {
      if (fields.get(i) == field) {
        return i;
      }
    }
    int index = names.indexOf(field.getName());
    if (index != names.lastIndexOf(field.getName())) {
      index =
          fields.stream().map(Field::getQualifiedName).toList().indexOf(field.getQualifiedName());
    }
    if (index == -1) {
      throw new IllegalArgumentException(
          "No column " + field.getQualifiedName() + " among " + names);
    }
    return index;
  }
}
