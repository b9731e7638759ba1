package dev.handofffence.internal.statement;

import static dev.handofffence.internal.statement.Mapping.defaultName;
import static dev.handofffence.internal.statement.Mapping.normalize;
import static dev.handofffence.internal.validation.Arguments.invalid;
import static java.util.stream.Collectors.joining;

import dev.handofffence.operator.SettlementFormat.Column;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Finds the columns of a mapping in one file, and refuses a mapping that leaves a doubt. */
final class ReportColumns {

  private static final char REPLACEMENT_CHARACTER = 0xFFFD;
  private static final int ABSENT = Integer.MAX_VALUE;
  private static final List<Column> IDS = List.of(Column.REFERENCE, Column.PROVIDER_KEY);

  private final Mapping mapping;
  private final Table table;
  private final Map<Column, Integer> positions = new EnumMap<>(Column.class);

  /** The positions of the columns whose cells make up the text with the provider key. */
  private final List<Integer> keyPositions = new ArrayList<>();

  /** The positions of the columns that select or ignore rows, by name. */
  private final Map<String, Integer> filtered = new HashMap<>();

  ReportColumns(Mapping mapping, Table table) {
    this.mapping = mapping;
    this.table = table;
    for (Column column : Column.values()) {
      String name = mapping.names().getOrDefault(column, defaultName(column));
      if (mapping.requires(column) || (!name.isEmpty() && isReadByDefault(column))) {
        find(name, mapping.requires(column)).ifPresent(at -> positions.put(column, at));
      }
    }
    Optional.ofNullable(positions.get(Column.PROVIDER_KEY)).ifPresent(keyPositions::add);
    mapping.moreKeyColumns().forEach(name -> keyPositions.add(find(name, true).orElseThrow()));
    if (!has(Column.STATUS) && !mapping.requires(Column.CODE)) {
      positions.remove(Column.CODE); // so that the mapping must say what such a column means
    }
    filters(mapping).forEach(name -> filtered.put(name, find(name, true).orElseThrow()));
    requireColumns();
    requireDeclarations(table.header());
  }

  /** Refuses settings that fit no file. */
  static void requireComplete(Mapping mapping) {
    boolean needsAmounts =
        Stream.of(Column.AMOUNT, Column.OPPOSITE_AMOUNT, Column.ORIGINAL_AMOUNT, Column.CURRENCY)
                .anyMatch(mapping::requires)
            || mapping.paymentSign().isPresent()
            || mapping.currency().isPresent();
    if (mapping.requires(Column.DIRECTION) && mapping.paymentDirections().isEmpty()) {
      throw invalid("to read the direction, give that of the jobs' payments: paymentDirection(..)");
    } else if (needsAmounts && mapping.amounts().isEmpty()) {
      throw invalid("to read amounts, declare their notation with decimalMark(..) or minorUnits()");
    } else if (mapping.requires(Column.ORIGINAL_AMOUNT)
        != mapping.requires(Column.ORIGINAL_CURRENCY)) {
      throw invalid(
          "column(ORIGINAL_AMOUNT, ..) and column(ORIGINAL_CURRENCY, ..) need each other");
    }
  }

  /** Returns the sets of names by which the header is recognized, or none if there is no header. */
  static List<List<String>> headers(Mapping mapping) {
    List<String> names =
        Stream.of(
                mapping.names().values().stream(),
                mapping.moreKeyColumns().stream(),
                filters(mapping))
            .flatMap(each -> each)
            .filter(name -> !name.isEmpty() && !isNumber(name))
            .distinct()
            .toList();
    if (IDS.stream().anyMatch(mapping::requires)) {
      return names.isEmpty() ? List.of() : List.of(names);
    }
    return IDS.stream()
        .map(id -> Stream.concat(Stream.of(defaultName(id)), names.stream()).toList())
        .toList();
  }

  private static Stream<String> filters(Mapping mapping) {
    return Stream.concat(mapping.selected().stream(), mapping.ignored().stream())
        .map(RowFilter::column);
  }

  private static boolean isNumber(String name) {
    return name.matches("[1-9]\\d{0,2}");
  }

  private boolean isReadByDefault(Column column) {
    return switch (column) {
      case REFERENCE, PROVIDER_KEY, STATUS, CODE, LINE_ID -> true;
      case AMOUNT, OPPOSITE_AMOUNT, CURRENCY -> mapping.amounts().isPresent();
      case DIRECTION -> !mapping.paymentDirections().isEmpty();
      case ORIGINAL_AMOUNT, ORIGINAL_CURRENCY -> false;
    };
  }

  private Optional<Integer> find(String name, boolean isNamed) {
    List<Integer> found = named(name);
    if (found.size() > 1 && isNamed && where(name::equals).size() == 1) {
      found = where(name::equals);
    } else if (found.size() > 1) {
      throw table.refusal(
          "The header has several columns %s. Give the number of the right one instead of its name."
              .formatted(Table.quote(name)));
    } else if (found.isEmpty() && isNumber(name)) {
      if (Integer.parseInt(name) > table.width()) {
        throw table.refusal("The report has no column " + name + ". Only CSV is read.");
      }
      return Optional.of(Integer.parseInt(name) - 1);
    }
    return found.stream().findFirst();
  }

  private List<Integer> named(String name) {
    return where(cell -> normalize(cell).equals(normalize(name)));
  }

  private List<Integer> where(Predicate<String> name) {
    return IntStream.range(0, table.width())
        .filter(i -> name.test(table.header().cell(i)))
        .boxed()
        .toList();
  }

  private void requireColumns() {
    boolean readsAmounts = mapping.amounts().isPresent();
    if (IDS.stream().noneMatch(this::has)) {
      throw table.refusal("A line needs column(REFERENCE, ..) or column(PROVIDER_KEY, ..).");
    } else if (has(Column.STATUS) && mapping.isAllApplied()) {
      throw table.refusal(
          "The report has a status column, so map its values with status(..) instead of allApplied().");
    } else if (!has(Column.STATUS) && !mapping.statuses().isEmpty()) {
      throw table.refusal("The report has no status column. Name it with column(STATUS, ..).");
    } else if (mapping.requires(Column.STATUS)
        && named("status").stream().anyMatch(at -> !isMapped(at) && !filtered.containsValue(at))) {
      throw table.refusal(
          "The report has a column \"status\" that the mapping does not read, so a failed payment could count as paid."
              + " Make it the status, and leave out other kinds of rows with ignore(..), or choose among its values with only(..).");
    } else if (!mapping.paymentDirections().isEmpty() && !has(Column.DIRECTION)) {
      throw table.refusal(
          "The report has no direction column. Name it with column(DIRECTION, ..).");
    } else if (readsAmounts && !has(Column.AMOUNT)) {
      throw table.refusal("The report has no amount column. Name it with column(AMOUNT, ..).");
    } else if (readsAmounts && has(Column.CURRENCY) == mapping.currency().isPresent()) {
      throw table.refusal(
          "Amounts need either a currency column, column(CURRENCY, ..), or one currency, currency(..), and not both.");
    } else if (has(Column.LINE_ID) && IDS.stream().anyMatch(id -> isSame(Column.LINE_ID, id))) {
      throw table.refusal(
          "line_id must be a column of its own, or a second payment looks like a copy.");
    }
  }

  /**
   * A column that is not understood may mark a line as failed, or as a credit. Either would be
   * recorded as a payment, so the mapping must say where those marks are, or that there are none.
   */
  void requireDeclarations(Row row) {
    List<String> open = new ArrayList<>(0);
    if (!has(Column.STATUS) && !mapping.isAllApplied()) {
      open.add(
          "It has no status: name that column with column(STATUS, ..), or state with allApplied() that the file lists only booked rows.");
    }
    if (!mapping.declaresDirection() && !has(Column.OPPOSITE_AMOUNT)) {
      open.add(
          "It does not say how payments differ from credits: declare paymentSign(..), paymentDirection(..) or column(OPPOSITE_AMOUNT, ..)."
              + " An account statement always needs one of these. For a provider's list that cannot have credits, set trustStatuses() instead.");
    }
    if (!open.isEmpty() && hasOtherColumns(row)) {
      throw table.refusal("The mapping is incomplete. " + String.join(" ", open));
    }
  }

  boolean hasOtherColumns(Row row) {
    return IntStream.range(0, row.cells().size())
        .anyMatch(i -> !row.cell(i).isEmpty() && !isMapped(i));
  }

  private boolean isMapped(int position) {
    return positions.containsValue(position) || keyPositions.contains(position);
  }

  /** Returns the text in which the provider key stands. */
  String keyText(Row row) {
    return keyPositions.stream().map(row::cell).collect(joining(" ")).strip();
  }

  /** Whether a row has nothing but text in the key's columns, behind an empty first cell. */
  boolean isOnlyText(Row row) {
    return row.cell(0).isEmpty()
        && row.filledWidth() > 0
        && IntStream.range(0, row.cells().size())
            .allMatch(i -> row.cell(i).isEmpty() || keyPositions.contains(i));
  }

  /** Whether a column is the last cell of a row. */
  boolean endsWith(Row row, Column column) {
    return positions.getOrDefault(column, ABSENT) == row.cells().size() - 1;
  }

  boolean has(Column column) {
    return positions.containsKey(column);
  }

  boolean isSame(Column one, Column other) {
    return other == Column.PROVIDER_KEY
        ? keyPositions.contains(positions.getOrDefault(one, ABSENT))
        : Objects.equals(positions.get(one), positions.get(other));
  }

  /** Whether the file has a column, but a row ends before it. */
  boolean endsBefore(Row row, Column column) {
    return positions.getOrDefault(column, -1) >= row.cells().size();
  }

  /** Whether a row has one of the selected values in each column that has any. */
  boolean isSelected(Row row) {
    return mapping.selected().stream()
        .allMatch(filter ->
            mapping.selected().stream()
                .anyMatch(each -> position(each) == position(filter) && matches(row, each)));
  }

  /** Returns the cells for which the mapping ignores a row. */
  Stream<String> ignoredCells(Row row) {
    return mapping.ignored().stream()
        .filter(filter -> matches(row, filter))
        .map(filter -> row.cell(position(filter)));
  }

  private boolean matches(Row row, RowFilter filter) {
    String cell = row.cell(position(filter));
    return filter.matches(filter.isAscii() ? cell : decoded(row, filter.column(), cell));
  }

  private int position(RowFilter filter) {
    return filtered.getOrDefault(filter.column(), ABSENT);
  }

  /** Returns a row's cell, which is empty if the file or the row lacks the column. */
  String uncheckedCell(Row row, Column column) {
    return row.cell(positions.getOrDefault(column, ABSENT));
  }

  /** Like {@link #uncheckedCell}, but refuses text in another encoding. */
  String cell(Row row, Column column) {
    return decoded(row, defaultName(column), uncheckedCell(row, column));
  }

  private String decoded(Row row, String name, String cell) {
    if (cell.indexOf(REPLACEMENT_CHARACTER) >= 0) {
      throw row.refusal(
          "%s is not valid %s. Name the file's encoding, such as windows-1252, with encoding(..)"
              .formatted(name, mapping.encoding()));
    }
    return cell;
  }
}
