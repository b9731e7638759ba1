package dev.handofffence.internal.statement;

import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import dev.handofffence.internal.store.ProviderKey;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/**
 * A row of a CSV file, whose cells have no surrounding spaces.
 *
 * @param number the line on which it begins, counted from 1
 * @param endsFile whether the file ends in it, without a line break
 */
record Row(long number, List<String> cells, boolean endsFile) {

  /** Returns this row with the text of another behind that of each cell. */
  Row continuedBy(Row next) {
    return new Row(
        number,
        IntStream.range(0, Math.max(cells.size(), next.filledWidth()))
            .mapToObj(position -> (cell(position) + " " + next.cell(position)).strip())
            .toList(),
        false);
  }

  /** Returns a cell, which is empty if the row ends before it. */
  String cell(int position) {
    return position < cells.size() ? cells.get(position) : "";
  }

  /** Returns the number of cells without the empty ones at the end. */
  int filledWidth() {
    int width = cells.size();
    while (width > 0 && cells.get(width - 1).isEmpty()) {
      width--;
    }
    return width;
  }

  /** Returns the advice to ignore such rows, unless this one has a key and so may be a payment. */
  String ifNotOurs() {
    return ProviderKey.findIn(String.join(" ", cells)).isEmpty()
        ? ". If no job makes such rows, leave them out with ignore(..)"
        : "";
  }

  FenceException refusal(String rule) {
    return new FenceException(
        Problem.INVALID_REQUEST,
        "Line %d of the report cannot be used: %s. Nothing was changed.".formatted(number, rule));
  }

  /** Returns a value of this row, or refuses the row if the value is invalid. */
  <T> T checked(String rule, Supplier<T> value) {
    try {
      return value.get();
    } catch (FenceException _) {
      throw refusal(rule);
    }
  }
}
