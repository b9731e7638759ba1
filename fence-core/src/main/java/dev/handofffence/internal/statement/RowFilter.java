package dev.handofffence.internal.statement;

import static dev.handofffence.internal.statement.Mapping.normalize;

import dev.handofffence.internal.validation.Arguments;
import java.util.List;

/**
 * Matches the rows that have a value in a column.
 *
 * @param parts the normalized parts of the value before, between and after its asterisks
 */
public record RowFilter(String column, List<String> parts) {

  public static RowFilter of(String column, String value) {
    if (normalize(column).isEmpty()) {
      throw Arguments.invalid("the name of the column that selects rows must not be empty");
    }
    return new RowFilter(column, List.of(normalize(value).split("\\*", -1)));
  }

  /** Whether the value is the same in every encoding that a bank uses. */
  boolean isAscii() {
    return parts.stream().flatMapToInt(String::chars).allMatch(c -> c < 128);
  }

  boolean matches(String cell) {
    String text = normalize(cell);
    if (parts.size() == 1) {
      return text.equals(parts.getFirst());
    }
    int end = parts.getFirst().length();
    for (String part : parts.subList(1, parts.size() - 1)) {
      int start = text.indexOf(part, end);
      if (start < 0) {
        return false;
      }
      end = start + part.length();
    }
    return text.startsWith(parts.getFirst()) && text.substring(end).endsWith(parts.getLast());
  }
}
