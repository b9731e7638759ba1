package dev.handofffence.internal.sql;

import java.util.AbstractList;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;

/** The result of a query, as an unmodifiable list. */
public final class Rows extends AbstractList<Row> {

  private final List<Row> rows;

  Rows(List<Row> rows) {
    this.rows = rows;
  }

  @Override
  public Row get(int index) {
    return rows.get(index);
  }

  @Override
  public int size() {
    return rows.size();
  }

  public <T> List<T> map(Function<? super Row, ? extends T> function) {
    return rows.stream().map(function).collect(Collectors.toCollection(ArrayList::new));
  }

  /**
   * Returns the only row.
   *
   * @throws IllegalStateException unless there is exactly one
   */
  public Row single() {
    if (size() != 1) {
      throw new IllegalStateException("Expected one row, but found " + size());
    }
    return get(0);
  }

  /** Returns the row of a query that returns at most one. */
  public Optional<Row> optional() {
    return isEmpty() ? Optional.empty() : Optional.of(single());
  }
}
