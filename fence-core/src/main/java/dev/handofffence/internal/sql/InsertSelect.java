package dev.handofffence.internal.sql;

import java.util.LinkedHashMap;
import java.util.Map;
import org.jooq.Condition;
import org.jooq.Field;
import org.jooq.InsertOnDuplicateStep;
import org.jooq.InsertSetStep;
import org.jooq.Table;
import org.jooq.impl.DSL;

/**
 * Builds an {@code INSERT ... SELECT} from pairs of a column and its value. With jOOQ alone, the
 * columns and the values are two lists that must be kept in the same order.
 */
public final class InsertSelect {

  private final Map<Field<?>, Field<?>> valuesByColumn = new LinkedHashMap<>();

  public <T> InsertSelect set(Field<T> column, Field<T> value) {
    valuesByColumn.put(column, value);
    return this;
  }

  /**
   * Completes {@code insert} with one row for each row of {@code source} that matches the filter.
   */
  public InsertOnDuplicateStep<?> build(
      InsertSetStep<?> insert, Table<?> source, Condition filter) {
    return insert
        .columns(valuesByColumn.keySet())
        .select(DSL.select(valuesByColumn.values()).from(source).where(filter));
  }
}
