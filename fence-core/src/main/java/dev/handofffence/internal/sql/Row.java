package dev.handofffence.internal.sql;

import org.jooq.Field;
import org.jooq.TableField;
import org.jooq.TableRecord;
import org.jspecify.annotations.Nullable;

/** An immutable result row. */
public final class Row {

  private final RowDecoder decoder;
  private final @Nullable Object[] values;

  Row(RowDecoder decoder, @Nullable Object[] values) {
    this.decoder = decoder;
    this.values = values;
  }

  /**
   * Returns the value of a column, or null for SQL NULL.
   *
   * @throws IllegalArgumentException if the statement has no such column
   */
  @SuppressWarnings({"unchecked", "NullAway"}) // the decoder was chosen for the field's type
  public <T> T get(Field<T> field) {
    return (T) values[decoder.indexOf(field)];
  }

  /**
   * Fills a jOOQ record with those columns of this row that belong to the record's table. Returns
   * the record.
   */
  public <R extends TableRecord<R>> R into(R record) {
    for (Field<?> column : decoder.fields()) {
      if (column instanceof TableField<?, ?> field && record.getTable().equals(field.getTable())) {
        copy(field, record);
      }
    }
    return record;
  }

  private <T> void copy(Field<T> field, TableRecord<?> record) {
    record.set(field, get(field));
  }
}
