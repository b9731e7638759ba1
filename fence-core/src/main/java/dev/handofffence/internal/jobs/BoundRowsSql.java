package dev.handofffence.internal.jobs;

import static dev.handofffence.generated.Tables.PERMIT;
import static dev.handofffence.generated.Tables.WORK;
import static dev.handofffence.internal.sql.Columns.sameColumn;
import static dev.handofffence.internal.sql.Columns.scopeKeyEquals;
import static org.jooq.impl.DSL.coalesce;
import static org.jooq.impl.DSL.deleteFrom;
import static org.jooq.impl.DSL.insertInto;
import static org.jooq.impl.DSL.select;

import dev.handofffence.internal.ledger.Declaration;
import dev.handofffence.internal.ledger.Fact;
import dev.handofffence.internal.sql.ArrayColumn;
import dev.handofffence.internal.sql.ArrayTable;
import dev.handofffence.internal.sql.Binds;
import dev.handofffence.internal.sql.Enums;
import dev.handofffence.internal.sql.Times;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import org.jooq.Condition;
import org.jooq.DataType;
import org.jooq.Field;
import org.jooq.InsertOnDuplicateStep;
import org.jooq.Query;
import org.jooq.Table;
import org.jooq.impl.DSL;
import org.jooq.impl.SQLDataType;
import org.jspecify.annotations.Nullable;

/**
 * Builds statements that insert, update or delete the rows of a table for a list of Java objects.
 * Each call of {@code set} says how to get one column's value from an object. A statement receives
 * these values as one array parameter per column, and unnests them into the <em>bound rows</em>,
 * one for each object. Its SQL is therefore the same for any number of objects.
 *
 * @param <S> the type of the objects
 */
public final class BoundRowsSql<S> {
  private static final String ALIAS = "bound";

  private final Table<?> table;
  private final List<ArrayColumn<S, ?>> columns = new ArrayList<>();
  private final Map<Field<?>, Field<?>> values = new LinkedHashMap<>();

  public BoundRowsSql(Table<?> table) {
    this.table = table;
  }

  public <T> BoundRowsSql<S> set(Field<T> column, Function<S, ? extends @Nullable T> value) {
    return set(column, column.getDataType(), value, bound -> bound);
  }

  private <T> BoundRowsSql<S> set(
      Field<?> column,
      DataType<T> type,
      Function<S, ? extends @Nullable T> value,
      Function<Field<T>, Field<?>> conversion) {
    ArrayColumn<S, T> bound = ArrayColumn.of(ALIAS, column.getName(), type, value);
    columns.add(bound);
    values.put(column, conversion.apply(bound.field()));
    return this;
  }

  /** Sets an interval column, which is bound in microseconds. */
  public BoundRowsSql<S> setDuration(
      Field<Duration> column, Function<S, @Nullable Duration> value) {
    return set(
        column, SQLDataType.BIGINT, row -> ArrayColumn.micros(value.apply(row)), Times::ofMicros);
  }

  /** Sets an enum column, which is bound as text. */
  public BoundRowsSql<S> setEnum(Field<?> column, Function<S, @Nullable Enum<?>> value) {
    return set(
        column,
        SQLDataType.CLOB,
        row -> Optional.ofNullable(value.apply(row)).map(Enums::text).orElse(null),
        text -> text.cast(column.getDataType()));
  }

  /**
   * Sets the columns of a fact's declaration, which have the same names in every table. An
   * acknowledgment has no declaration, and keeps its timeout in the columns of the window.
   */
  BoundRowsSql<S> setDeclaration(Function<S, Fact> fact) {
    Function<S, Optional<Declaration>> declared =
        row -> Optional.ofNullable(fact.apply(row).stamp().declaration());
    Function<S, Optional<Fact.Timeout>> timeout =
        row -> Optional.ofNullable(fact.apply(row).timeout());
    return setEnum(
            sameColumn(table, PERMIT.PROVIDER_SAFETY),
            row -> declared.apply(row).map(Declaration::safety).orElse(null))
        .set(
            sameColumn(table, PERMIT.DESTINATION),
            row -> declared.apply(row).map(Declaration::destination).orElse(null))
        .set(
            sameColumn(table, PERMIT.WINDOW_START),
            row ->
                declared
                    .apply(row)
                    .map(Declaration::windowStart)
                    .or(() -> timeout.apply(row).map(Fact.Timeout::start))
                    .orElse(null))
        .set(
            sameColumn(table, PERMIT.WINDOW_END),
            row ->
                declared
                    .apply(row)
                    .map(Declaration::windowEnd)
                    .or(() -> timeout.apply(row).map(Fact.Timeout::end))
                    .orElse(null));
  }

  /** Returns the bound value of a column. */
  @SuppressWarnings("unchecked") // set() stores a value of the column's type
  public <T> Field<T> get(Field<T> column) {
    return (Field<T>) Objects.requireNonNull(values.get(column), column.getName());
  }

  /** Returns the bound rows as a table. */
  Table<?> rows() {
    return new ArrayTable<>(columns).table();
  }

  public Binds bind(List<S> rows) {
    Binds binds = new Binds();
    columns.forEach(column -> column.bind(binds, rows));
    return binds;
  }

  public InsertOnDuplicateStep<?> insert(Condition filter) {
    return insertInto(table)
        .columns(values.keySet())
        .select(select(values.values()).from(rows()).where(filter));
  }

  /**
   * Updates the rows with the bound primary keys.
   *
   * @param writeOnce the columns that keep a value once they have one
   */
  public Query update(Condition filter, Set<Field<?>> writeOnce) {
    Map<Field<?>, Field<?>> assignments = new LinkedHashMap<>(values);
    assignments.keySet().removeAll(primaryKey());
    writeOnce.forEach(column -> assignments.put(column, coalesce(column, get(column))));
    return DSL.update(table).set(assignments).from(rows()).where(matches()).and(filter);
  }

  /** Deletes the rows that have the bound values in their primary key. */
  Query delete(Condition filter) {
    return deleteFrom(table).using(rows()).where(matches()).and(filter);
  }

  private List<Field<?>> primaryKey() {
    return List.copyOf(Objects.requireNonNull(table.getPrimaryKey()).getFields());
  }

  /**
   * Compares the columns of the primary key with their bound values. A column for which no value is
   * bound is left out, so one object can match several rows.
   */
  private Condition matches() {
    Field<Long> scopeKey = sameColumn(table, WORK.SCOPE_KEY);
    Condition matches = scopeKeyEquals(scopeKey, get(scopeKey));
    for (Field<?> column : primaryKey()) {
      if (!column.equals(scopeKey) && values.containsKey(column)) {
        matches = matches.and(isBound(column));
      }
    }
    return matches;
  }

  private <T> Condition isBound(Field<T> column) {
    return column.eq(get(column));
  }
}
