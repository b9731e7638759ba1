package dev.handofffence.operator;

import static dev.handofffence.operator.DefaultSettlementFormat.defaultName;
import static dev.handofffence.operator.DefaultSettlementFormat.normalize;
import static dev.handofffence.operator.ReportLines.malformed;

import dev.handofffence.operator.CsvRows.Row;
import dev.handofffence.operator.SettlementFormat.Column;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/** The positions of the columns that a {@link SettlementFormat} uses in one file. */
final class ReportColumns {

  private static final char REPLACEMENT_CHARACTER = 0xFFFD;

  private final DefaultSettlementFormat format;
  private final Row header;
  private final Map<Column, List<Integer>> positions = new EnumMap<>(Column.class);

  ReportColumns(DefaultSettlementFormat format, Row header) {
    this.format = format;
    this.header = header;
    for (Column column : Column.values()) {
      boolean isAboutAmounts =
          column == Column.AMOUNT || column == Column.OPPOSITE_AMOUNT || column == Column.CURRENCY;
      if (column == Column.DIRECTION
          ? format.paymentDirection().isPresent()
          : !isAboutAmounts || format.amounts().isPresent()) {
        positions.put(column, find(column));
      }
    }
    if (has(Column.STATUS) && format.isAllApplied()) {
      throw malformed(header, "it has a status column, so map its values instead of --all-applied");
    } else if (!has(Column.STATUS) && !format.statuses().isEmpty()) {
      throw malformed(header, "it has no status column. Name it with --column status=NAME");
    } else if (format.paymentDirection().isPresent() && !has(Column.DIRECTION)) {
      throw malformed(header, "it has no direction column. Name it with --column direction=NAME");
    } else if (format.amounts().isPresent() && !has(Column.AMOUNT)) {
      throw malformed(header, "it has no amount column. Name it with --column amount=NAME");
    } else if (format.amounts().isPresent()
        && has(Column.CURRENCY) == format.currency().isPresent()) {
      throw malformed(
          header,
          "amounts need either a currency column (--column currency=NAME) or one currency (--currency), and not both");
    } else if (at(Column.LINE_ID).equals(at(Column.REFERENCE))
        || (has(Column.LINE_ID) && at(Column.LINE_ID).equals(at(Column.PROVIDER_KEY)))) {
      throw malformed(
          header, "line_id must be a column of its own, or a second payment looks like a copy");
    }
    requireNoHiddenStatus(header);
  }

  private List<Integer> find(Column column) {
    String name = format.nameOf(column);
    boolean isNamed = format.names().containsKey(column);
    List<Integer> found = where(cell -> normalize(cell).equals(normalize(name)));
    if (found.size() > 1 && isNamed && where(name::equals).size() == 1) {
      return where(name::equals);
    } else if (found.size() > 1) {
      throw malformed(header, "the header has several columns \"" + name + "\"");
    }
    return found;
  }

  private List<Integer> where(Predicate<String> name) {
    return IntStream.range(0, header.cells().size())
        .filter(i -> name.test(header.cells().get(i)))
        .boxed()
        .toList();
  }

  /**
   * Without a status column, every line is applied. A column that is not understood may say
   * otherwise, and a failed payment would then be recorded as paid.
   */
  void requireNoHiddenStatus(Row row) {
    if (has(Column.STATUS) || format.isAllApplied()) {
      return;
    }
    for (int i = 0; i < row.cells().size(); i++) {
      if (!row.cells().get(i).isEmpty() && !isMapped(i)) {
        throw malformed(
            row,
            "it has other columns, such as number %d, but no status. Name the status column with --column status=NAME, or pass --all-applied if the file lists only applied payments"
                .formatted(i + 1));
      }
    }
  }

  /** Returns the number of cells that a row must have. Unnamed columns at the end do not count. */
  int width() {
    List<Integer> named = where(name -> !name.isEmpty());
    return named.get(named.size() - 1) + 1;
  }

  boolean isMapped(int position) {
    return positions.values().stream().anyMatch(each -> each.contains(position));
  }

  boolean has(Column column) {
    return !at(column).isEmpty();
  }

  private List<Integer> at(Column column) {
    return positions.getOrDefault(column, List.of());
  }

  /** Returns a row's cell, which is empty if the file or the row lacks the column. */
  String uncheckedCell(Row row, Column column) {
    int position = has(column) ? at(column).get(0) : Integer.MAX_VALUE;
    return position < row.cells().size() ? row.cells().get(position) : "";
  }

  /** Like {@link #uncheckedCell}, but refuses text in another encoding. */
  String cell(Row row, Column column) {
    String cell = uncheckedCell(row, column);
    if (cell.indexOf(REPLACEMENT_CHARACTER) >= 0) {
      throw malformed(
          row,
          "%s is not valid %s. Name the file's encoding, such as --encoding windows-1252"
              .formatted(defaultName(column), format.encoding()));
    }
    return cell;
  }
}
