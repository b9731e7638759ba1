package dev.handofffence.internal.sql;

import java.util.AbstractList;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The unmodifiable result of a query. Each {@link Row} is a view of one shared array. */
public final class Rows extends AbstractList<Row> {

  private final RowDecoder decoder;
  private final @Nullable Object[] values;
  private final int size;

  Rows(RowDecoder decoder, @Nullable Object[] values, int size) {
    this.decoder = decoder;
    this.values = values;
    this.size = size;
  }

  @Override
  public Row get(int index) {
    return new Row(decoder, values, Objects.checkIndex(index, size) * decoder.width());
  }

  @Override
  public int size() {
    return size;
  }

  public <T> List<T> map(Function<? super Row, ? extends T> function) {
    List<T> mapped = new ArrayList<>(size);
    for (int i = 0; i < size; i++) {
      mapped.add(function.apply(get(i)));
    }
    return mapped;
  }

  /**
   * Returns the only row.
   *
   * @throws IllegalStateException unless there is exactly one
   */
  public Row single() {
    if (size != 1) {
      throw new IllegalStateException("Expected one row, but found " + size);
    }
    return get(0);
  }

  /** Returns the row of a query that returns at most one. */
  public Optional<Row> optional() {
    return size == 0 ? Optional.empty() : Optional.of(single());
  }

  boolean isResultOf(Statement query) {
    return decoder == query.rows();
  }
}
