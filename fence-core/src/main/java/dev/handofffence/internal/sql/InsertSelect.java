package dev.handofffence.internal.sql;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Function;
import org.jooq.Field;
import org.jooq.InsertOnDuplicateStep;
import org.jooq.InsertSetStep;
import org.jooq.Record;
import org.jooq.Select;
import org.jooq.SelectFromStep;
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
   * Completes {@code insert} with a query that selects the values.
   *
   * @param clauses adds the query's remaining clauses, such as {@code FROM} and {@code WHERE}
   */
  public InsertOnDuplicateStep<?> build(
      InsertSetStep<?> insert, Function<SelectFromStep<Record>, Select<Record>> clauses) {
    return insert
        .columns(valuesByColumn.keySet())
        .select(clauses.apply(DSL.select(valuesByColumn.values())));
  }
}
