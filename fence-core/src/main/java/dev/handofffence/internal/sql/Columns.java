package dev.handofffence.internal.sql;

import static org.jooq.impl.DSL.name;

import java.util.Objects;
import org.jooq.Condition;
import org.jooq.DataType;
import org.jooq.Field;
import org.jooq.Table;
import org.jooq.impl.DSL;

/** Typed references to the columns of common table expressions (CTEs) and derived tables. */
public final class Columns {

  private Columns() {}

  /**
   * Returns a join condition that is equivalent to {@code scopeKey = value}, but is written so that
   * the planner uses an index. With a plain {@code =}, a plan that was cached while the table was
   * empty may scan the whole table for each row.
   */
  public static Condition scopeKeyEquals(Field<Long> scopeKey, Field<Long> value) {
    return DSL.condition("{0} = any (array [{1}])", scopeKey, value);
  }

  /**
   * Returns a column of a CTE or derived table.
   *
   * @throws IllegalArgumentException if the table has no column with that name and type
   */
  public static <T> Field<T> column(Table<?> table, Field<T> column) {
    for (Field<?> candidate : table.fields()) {
      if (candidate.getName().equals(column.getName()) && candidate.getType() == column.getType()) {
        return qualified(table, column);
      }
    }
    throw new IllegalArgumentException(
        "%s has no column %s of type %s"
            .formatted(table.getName(), column.getName(), column.getType().getSimpleName()));
  }

  /**
   * Returns a column of a plain SQL table. Without the table's name, the reference could resolve to
   * a column that a later schema adds to another table.
   */
  public static <T> Field<T> qualified(Table<?> table, Field<T> column) {
    return DSL.field(name(table.getName(), column.getName()), column.getDataType());
  }

  /**
   * Returns the column of a generated table that has the same name as another table's column.
   * Unlike {@link #column}, the result is qualified with the table's schema.
   *
   * @throws NullPointerException if the table has no such column
   */
  public static <T> Field<T> sameColumn(Table<?> table, Field<T> column) {
    return Objects.requireNonNull(table.field(column), column.getName());
  }

  /** Declares the name and type of a computed column, for {@code expression.as(column)}. */
  public static <T> Field<T> named(String name, DataType<T> type) {
    return DSL.field(name(name), type);
  }
}
