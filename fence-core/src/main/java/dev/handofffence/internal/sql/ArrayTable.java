package dev.handofffence.internal.sql;

import java.util.List;
import java.util.stream.Stream;
import org.jooq.Field;
import org.jooq.Table;
import org.jooq.impl.DSL;
import org.jooq.impl.SQLDataType;

/**
 * A list of objects passed to a statement as a table, with one array parameter per column. The SQL
 * text is the same for any number of rows.
 *
 * @param <S> the type of the objects
 */
public final class ArrayTable<S> {

  private static final String ORDINALITY = "ordinality";

  private final List<ArrayColumn<S, ?>> columns;
  private final Table<?> table;
  private final Field<Long> ordinality;

  /** Creates a table from columns that all have the same table alias. */
  public ArrayTable(List<? extends ArrayColumn<S, ?>> columns) {
    this.columns = List.copyOf(columns);
    String alias = columns.get(0).field().getQualifiedName().first();
    Stream<String> names = columns.stream().map(column -> column.field().getName());
    this.table =
        DSL.table(
                "unnest({0}) with ordinality",
                DSL.list(columns.stream().map(ArrayColumn::parameter).toList()))
            .as(alias, Stream.concat(names, Stream.of(ORDINALITY)).toArray(String[]::new));
    this.ordinality = DSL.field(DSL.name(alias, ORDINALITY), SQLDataType.BIGINT);
  }

  /** Returns the table. Each reference to it sends the arrays again. */
  public Table<?> table() {
    return table;
  }

  /** Returns the position of a row in the bound list, starting at 1. */
  public Field<Long> ordinality() {
    return ordinality;
  }

  /** Returns the list index for a result row that includes {@link #ordinality}. */
  public int indexOf(Row row) {
    return row.get(ordinality).intValue() - 1;
  }

  public Binds bind(Binds binds, List<? extends S> rows) {
    for (ArrayColumn<S, ?> column : columns) {
      column.bind(binds, rows);
    }
    return binds;
  }

  /** Returns all columns, including {@link #ordinality}. */
  public List<Field<?>> fields() {
    return Stream.<Field<?>>concat(columns.stream().map(ArrayColumn::field), Stream.of(ordinality))
        .toList();
  }

  public List<ArrayColumn<S, ?>> columns() {
    return columns;
  }

  /**
   * Binds one object for a statement that handles only a single row. Such a statement is simpler,
   * because it uses each column's {@link ArrayColumn#scalar} parameter instead of the table.
   */
  public Binds bindScalars(Binds binds, S row) {
    columns.forEach(column -> column.bindScalar(binds, row));
    return binds;
  }
}
