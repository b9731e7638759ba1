package dev.handofffence.internal.statement;

import static dev.handofffence.internal.statement.Mapping.normalize;
import static java.util.stream.Collectors.counting;
import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.joining;

import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;

/**
 * The beginning of a file, as it reads with one separator.
 *
 * @param header in a file without one, a row 0 that has the numbers of the columns
 * @param rows the first rows below the header
 */
record Table(char separator, Row header, List<Row> rows) {

  private static final int MAX_SHOWN_COLUMNS = 100;
  private static final int MAX_SHOWN_VALUES = 5;
  private static final int MAX_SHOWN_CHARS = 40;

  /** Numbers as many columns as the rows usually have. Titles and footers have fewer. */
  static Table withoutHeader(char separator, List<Row> rows) {
    int width =
        rows.stream().collect(groupingBy(row -> row.cells().size(), counting())).entrySet().stream()
            .filter(each -> each.getKey() > 1)
            .max(Map.Entry.<Integer, Long>comparingByValue().thenComparing(Map.Entry::getKey))
            .map(Map.Entry::getKey)
            .orElse(1);
    List<String> numbers = IntStream.rangeClosed(1, width).mapToObj(Integer::toString).toList();
    return new Table(separator, new Row(0, numbers, false), rows);
  }

  /** Returns the reading of a file without a header that divides most of it into cells. */
  static Table bestOf(List<Table> tables) {
    return tables.stream()
        .max(Comparator.comparingLong(table -> (table.width() - 1L) * table.fullRows().size()))
        .orElseThrow();
  }

  /** Returns the table below the first row that has all of some names, if there is such a row. */
  Optional<Table> below(List<String> names) {
    return IntStream.range(0, rows.size())
        .filter(i -> missing(rows.get(i), names).isEmpty())
        .mapToObj(i -> new Table(separator, rows.get(i), rows.subList(i + 1, rows.size())))
        .findFirst();
  }

  static List<String> missing(Row row, List<String> names) {
    List<String> cells = row.cells().stream().map(Mapping::normalize).toList();
    return names.stream().filter(name -> !cells.contains(normalize(name))).toList();
  }

  int width() {
    return header.cells().size();
  }

  private List<Row> fullRows() {
    return rows.stream().filter(row -> row.cells().size() == width()).toList();
  }

  /** Refuses a mapping, and shows each column with a few values, from which to correct it. */
  FenceException refusal(String rule) {
    List<Row> shown =
        header.number() == 0
            ? rows.stream().dropWhile(row -> row.cells().size() < width()).toList()
            : rows;
    String columns =
        IntStream.range(0, Math.min(width(), MAX_SHOWN_COLUMNS))
            .mapToObj(position -> describe(position, shown))
            .collect(joining("", " The file has these columns and values:", "."));
    return new FenceException(
        Problem.INVALID_REQUEST,
        rule + " Nothing was changed." + (header.number() == 0 && width() == 1 ? "" : columns));
  }

  private String describe(int position, List<Row> shown) {
    String name = header.number() == 0 ? "" : " " + quote(header.cell(position));
    return shown.stream()
        .map(row -> quote(row.cell(position)))
        .distinct()
        .limit(MAX_SHOWN_VALUES)
        .collect(joining(", ", "\n  " + (position + 1) + name + ": ", ""));
  }

  static String quote(String cell) {
    String start =
        cell.length() > MAX_SHOWN_CHARS ? cell.substring(0, MAX_SHOWN_CHARS) + "..." : cell;
    return '"' + start.replaceAll("[\\p{C}\\v]", " ") + '"';
  }
}
