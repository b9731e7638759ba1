package dev.handofffence.operator;

import static dev.handofffence.operator.DefaultSettlementFormat.normalize;
import static dev.handofffence.operator.ReportLines.malformed;

import dev.handofffence.operator.CsvRows.Row;
import dev.handofffence.operator.SettlementFormat.Column;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Refuses a file in which a column that the format does not map evidently changes the meaning of a
 * line. A statement calls a returned payout "booked" like the payout itself, and "returned" even if
 * only a part came back. Nothing is read from such a column, so a wrong suspicion costs one option.
 */
final class UnmappedColumns {

  // Cells and names in their normalized form.
  private static final Pattern DEBIT = Pattern.compile("d|dr|db|dbit|d[eé]bit|s|soll|af");
  private static final Pattern CREDIT = Pattern.compile("c|cr|crdt|cr[eé]dit|h|haben|bij");
  private static final Pattern DEBITS =
      Pattern.compile("(amount)?(d[eé]bits?|soll|(money|paid)out|withdrawals?)(amount)?(\\(.*)?");
  private static final Pattern CREDITS =
      Pattern.compile("(amount)?(cr[eé]dits?|haben|(money|paid)in|deposits?)(amount)?(\\(.*)?");
  private static final Pattern AMOUNTS = Pattern.compile("amount|betrag|montant|gross");

  /** A balance can change its sign, and a card can be a credit card. */
  private static final Pattern UNRELATED = Pattern.compile("balance|saldo|card|funding|method");

  /** A sum of money in any notation. Dates, times and IDs do not match. */
  private static final Pattern NUMBER =
      Pattern.compile(
          "[-+(\u2212]?(\\p{Sc}|[A-Z]{3}\\h)?\\h?[-+]?"
              + "\\d{1,18}([.,'\\h]\\d{3}){0,5}(?<fraction>[.,]\\d{1,2})?"
              + "-?\\)?\\h?(\\p{Sc}|[A-Z]{3})?");

  private static final Pattern MINUS = Pattern.compile("[-(\u2212]");
  private static final Pattern NOT_ZERO = Pattern.compile("[1-9]");

  /** What the applied and pending lines have had in one column so far. */
  private static final class Watched {
    final int position;
    final String name;
    final boolean hasCredits;
    boolean hasOnlyMarks = true;
    boolean hasOnlyNumbers;
    @Nullable Row creditMark;
    @Nullable Row plus;
    @Nullable Row positive;
    @Nullable Row negative;

    Watched(int position, String name, boolean hasCredits, boolean watchesSigns) {
      this.position = position;
      this.name = name;
      this.hasCredits = hasCredits;
      this.hasOnlyNumbers = watchesSigns;
    }

    String cell(Row row) {
      return position < row.cells().size() ? row.cells().get(position) : "";
    }
  }

  private final List<Watched> watched = new ArrayList<>();
  private final boolean knowsDirection;
  private final boolean readsAmounts;

  UnmappedColumns(DefaultSettlementFormat format, ReportColumns columns, Row header) {
    readsAmounts = format.amounts().isPresent();
    knowsDirection =
        columns.has(Column.DIRECTION)
            || columns.has(Column.OPPOSITE_AMOUNT)
            || format.paymentSign().orElse('+') == '-';
    List<String> names = header.cells();
    boolean hasDebits = names.stream().anyMatch(name -> DEBITS.matcher(normalize(name)).matches());
    for (int i = 0; i < names.size() && !format.trustsStatuses(); i++) {
      String name = normalize(names.get(i));
      if (!columns.isMapped(i) && !UNRELATED.matcher(name).find()) {
        boolean hasCredits = hasDebits && CREDITS.matcher(name).matches();
        watched.add(new Watched(i, names.get(i), hasCredits, !readsAmounts));
      }
    }
  }

  /** Examines a line that counts as an applied or pending payment. */
  void addPayment(Row row) {
    if (knowsDirection) {
      return;
    }
    for (Watched column : watched) {
      String cell = column.cell(row);
      if (cell.isEmpty()) {
        continue;
      } else if (column.hasCredits && NOT_ZERO.matcher(cell).find()) {
        throw malformed(
            row,
            "it has an amount in the column \"%s\", so it may be a payment or a return. Name the column of the jobs' payments with --column amount=NAME, and the other with --column opposite_amount=NAME"
                .formatted(column.name));
      }
      if (column.hasOnlyMarks) {
        addMark(column, row, normalize(cell));
      }
      if (column.hasOnlyNumbers) {
        addNumber(column, row, cell);
      }
    }
  }

  private static void addMark(Watched column, Row row, String mark) {
    if (CREDIT.matcher(mark).matches()) {
      column.creditMark = column.creditMark == null ? row : column.creditMark;
    } else {
      column.hasOnlyMarks = DEBIT.matcher(mark).matches();
    }
  }

  private static void addNumber(Watched column, Row row, String cell) {
    Matcher number = NUMBER.matcher(cell);
    column.hasOnlyNumbers = number.matches();
    if (!column.hasOnlyNumbers || !NOT_ZERO.matcher(cell).find()) {
      return;
    } else if (cell.contains("+") && number.group("fraction") != null) { // not a phone number
      column.plus = row;
    }
    if (MINUS.matcher(cell).find()) {
      column.negative = row;
    } else {
      column.positive = row;
    }
  }

  /** Examines a reversed line, which would undo its whole payment if it had no amount. */
  void addReversal(Row row) {
    if (readsAmounts) {
      return;
    }
    for (Watched column : watched) {
      Matcher number = NUMBER.matcher(column.cell(row));
      if (number.matches()
          && (number.group("fraction") != null || AMOUNTS.matcher(normalize(column.name)).find())) {
        throw malformed(
            row,
            "it is reversed, and the column \"%s\" may show that only a part came back. Map the amounts with --column amount=NAME, or pass --trust-statuses if every reversal is complete"
                .formatted(column.name));
      }
    }
  }

  /** Judges each column by all of its cells, because a single "C" can be an initial. */
  void finish() {
    for (Watched column : watched) {
      Row signed = column.plus != null || column.negative == null ? column.plus : column.positive;
      if (column.hasOnlyMarks && column.creditMark != null) {
        throw malformed(
            column.creditMark,
            "the column \"%s\" marks it as a credit, so it may be a payment or a return. Name that column with --column direction=NAME, and the value of the jobs' payments with --payment-direction. If it is no direction, pass --trust-statuses"
                .formatted(column.name));
      } else if (column.hasOnlyNumbers && signed != null) {
        throw malformed(
            signed,
            "the signs in the column \"%s\" show that it may be a payment or a return. Map the amounts with --column amount=NAME and --payment-sign, or pass --trust-statuses if every applied or pending line is a payment"
                .formatted(column.name));
      }
    }
  }
}
