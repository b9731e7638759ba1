package dev.handofffence.internal.sql;

import static org.jooq.impl.DSL.name;

import org.jooq.Condition;
import org.jooq.DataType;
import org.jooq.Field;
import org.jooq.Table;
import org.jooq.impl.DSL;

/** Columns of the named steps of a statement, typed as the table columns they come from. */
public final class Columns {

  private Columns() {}

  public static Table<?> cte(String step) {
    return DSL.table(name(step));
  }

  public static <T> Field<T> column(String step, Field<T> column) {
    return DSL.field(name(step, column.getName()), column.getDataType());
  }

  /**
   * Begins to join a table by its key with rows that were found before. With {@code =} the server
   * may read the whole table for each of them: that looked cheap if the table was empty when the
   * plan was made.
   */
  public static Condition isScope(Field<Long> scopeKey, Field<Long> found) {
    return DSL.condition("{0} = any (array [{1}])", scopeKey, found);
  }

  /**
   * Returns a column of a CTE or derived table.
   *
   * @throws IllegalArgumentException if the table has no column with that name and type
   */
  public static <T> Field<T> column(Table<?> table, Field<T> column) {
    for (Field<?> candidate : table.fields()) {
      if (candidate.getName().equals(column.getName()) && candidate.getType() == column.getType()) {
        return DSL.field(name(table.getName(), column.getName()), column.getDataType());
      }
    }
    throw new IllegalArgumentException(
        "%s has no column %s of type %s"
            .formatted(table.getName(), column.getName(), column.getType().getSimpleName()));
  }

  /** Declares the name and type of a computed column, for {@code expression.as(column)}. */
  public static <T> Field<T> named(String name, DataType<T> type) {
    return DSL.field(name(name), type);
  }
}
