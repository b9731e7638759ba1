package dev.handofffence.operator;

import static dev.handofffence.operator.DefaultSettlementFormat.normalize;
import static dev.handofffence.operator.ReportLines.malformed;
import static java.util.stream.Collectors.joining;

import dev.handofffence.FenceException;
import dev.handofffence.operator.CsvRows.Row;
import dev.handofffence.operator.SettlementFormat.Column;
import java.util.ArrayList;
import java.util.Currency;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Refuses a file in which a column that the format does not map evidently changes the meaning of a
 * line. A statement calls a returned payout "booked" like the payout itself, and "returned" even if
 * only a part came back. Nothing is read from such a column, so a wrong suspicion costs one option.
 */
final class UnmappedColumns {

  // Marks and names are in their normalized form. RD and RC reverse a debit and a credit.
  private static final Set<String> DEBIT =
      Set.of(
          "d dr db dbit debit débit rc s soll belastung af out outgoing outbound withdrawal"
              .split(" ", -1));
  private static final Set<String> CREDIT =
      Set.of(
          "c cr crdt credit crédit rd h haben gutschrift bij in incoming inbound".split(" ", -1));

  /** A mark of up to this length can also be an initial or a code. */
  private static final int MAX_ABBREVIATION = 3;

  /** A longer cell is no mark, and is not worth normalizing. */
  private static final int MAX_MARK = 12;

  private static final Pattern DEBITS =
      amountsNamed("d[eé]bits?|dr|soll|belastung(en)?|(money|paid)?out|withdrawals?");
  private static final Pattern CREDITS =
      amountsNamed("cr[eé]dits?|cr|haben|gutschrift(en)?|(money|paid)?in|deposits?");
  private static final Pattern AMOUNTS =
      Pattern.compile("amount|amt|betrag|montant|gross|^(value|sum|total)$");

  /** Balances and UTC offsets have both signs, a card can be a credit card, and IN is India. */
  private static final Pattern UNRELATED =
      Pattern.compile(
          "balance|saldo|^(utc|gmt|tz)|zone|offset$|card|funding|method|country|state$");

  /** A sum of money in any notation. Dates, times and most IDs do not match. */
  private static final Pattern NUMBER =
      Pattern.compile(
          "[\\p{Pd}+(\u2212]?(\\p{L}{0,3}\\p{Sc}|\\p{L}{1,3}[.\\h])?\\h?[-+]?(?=[.,]?\\d)"
              + "\\d{0,18}+(,\\d\\d(?=,)|[.,'\u2019\\h]\\d{3}){0,8}?(?<fraction>[.,]\\d{1,9}+)?"
              + "\\h?[-+)]?(\\h?(?<unit>[\\p{L}\\p{Sc}]{1,8}+)\\.?){0,2}\\)?");

  private static final Pattern MINUS = Pattern.compile("[\\p{Pd}(\u2212]");
  private static final Pattern NOT_ZERO = Pattern.compile("[1-9]");

  /** What the applied and pending lines have had in one column so far. */
  private static final class Watched {
    final int position;
    final String name;
    final boolean isDirection;
    final boolean hasCredits;
    final boolean hasAmounts;

    /** Whether the word "credit" means a kind of card here. */
    final boolean hasCardTypes;

    final Matcher number = NUMBER.matcher("");
    long cells;
    long marks;
    long numbers;
    @Nullable Row creditMark;
    @Nullable Row plus;
    @Nullable Row positive;
    @Nullable Row negative;

    Watched(int position, String name, boolean fileHasDebits) {
      String normal = normalize(name);
      this.position = position;
      this.name = name;
      this.isDirection = normal.equals("direction");
      this.hasCredits =
          normal.equals("oppositeamount") || (fileHasDebits && CREDITS.matcher(normal).matches());
      this.hasAmounts = hasCredits || AMOUNTS.matcher(normal).find();
      this.hasCardTypes = normal.equals("paymenttype");
    }

    String cell(Row row) {
      return position < row.cells().size() ? row.cells().get(position) : "";
    }

    /** Whether the number that has just matched is money, and not a phone number or a seat. */
    boolean isMoney() {
      return hasAmounts || number.group("fraction") != null;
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
            || format.paymentSign().orElse('+') != '+';
    List<String> names = header.cells();
    boolean hasDebits = names.stream().anyMatch(name -> DEBITS.matcher(normalize(name)).matches());
    for (int i = 0; i < names.size() && !format.trustsStatuses(); i++) {
      if (!columns.isMapped(i) && !UNRELATED.matcher(normalize(names.get(i))).find()) {
        watched.add(new Watched(i, names.get(i), hasDebits));
      }
    }
  }

  /** Matches "Credit amount (EUR)" and "Credit in EUR", but not "Credit account" or "Creditor". */
  private static Pattern amountsNamed(String words) {
    String filler =
        Currency.getAvailableCurrencies().stream()
            .map(currency -> currency.getCurrencyCode().toLowerCase(Locale.ROOT))
            .collect(joining("|", "(\\P{L}|amount|amt|betrag|montant|", "){0,6}"));
    return Pattern.compile(filler + "(" + words + ")(in)?" + filler + "(\\(.*)?");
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
      } else if (column.isDirection) {
        throw malformed(
            row,
            "it has a direction, so it may be a payment or a return. Give the direction of the jobs' payments with --payment-direction. If the column means something else, pass --trust-statuses");
      } else if (column.hasCredits && NOT_ZERO.matcher(cell).find()) {
        throw malformed(
            row,
            "it has an amount in the column \"%s\", so it may be a payment or a return. Name the column of the jobs' payments with --column amount=NAME, and the other with --column opposite_amount=NAME"
                .formatted(column.name));
      }
      column.cells++;
      if (cell.length() <= MAX_MARK && Character.isLetter(cell.charAt(0))) {
        addMark(column, row, normalize(cell).replace(".", ""));
      }
      if (!readsAmounts && column.number.reset(cell).matches()) {
        addNumber(column, row, cell);
      }
    }
  }

  private static void addMark(Watched column, Row row, String mark) {
    if (DEBIT.contains(mark)) {
      column.marks++;
    } else if (CREDIT.contains(mark) && !(column.hasCardTypes && mark.equals("credit"))) {
      if (mark.length() > MAX_ABBREVIATION) {
        throw markedAsCredit(row, column);
      }
      column.marks++;
      column.creditMark = column.creditMark == null ? row : column.creditMark;
    }
  }

  /** A mark after a sum counts as its sign, as in 10.00 CR. */
  private static void addNumber(Watched column, Row row, String cell) {
    column.numbers++;
    if (!NOT_ZERO.matcher(cell).find()) {
      return;
    }
    String unit = column.number.group("unit");
    String mark = unit != null && column.isMoney() ? unit.toLowerCase(Locale.ROOT) : "";
    if (CREDIT.contains(mark) || (cell.contains("+") && column.isMoney())) {
      column.plus = row;
    }
    if (DEBIT.contains(mark) || MINUS.matcher(cell).find()) {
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
      if (column.number.reset(column.cell(row)).matches() && column.isMoney()) {
        throw malformed(
            row,
            "it is reversed, and the column \"%s\" may show that only a part came back. Map the amounts with --column amount=NAME, or pass --trust-statuses if every reversal is complete"
                .formatted(column.name));
      }
    }
  }

  /**
   * Judges each column by most of its cells. A single "C" can be an initial, and a single odd cell
   * must not turn the check off.
   */
  void finish() {
    for (Watched column : watched) {
      Row signed = column.plus != null || column.negative == null ? column.plus : column.positive;
      if (column.creditMark != null && column.marks > column.cells / 2) {
        throw markedAsCredit(column.creditMark, column);
      } else if (signed != null && column.numbers > column.cells / 2) {
        throw malformed(
            signed,
            "the signs in the column \"%s\" show that it may be a payment or a return. Map the amounts with --column amount=NAME and --payment-sign, or pass --trust-statuses if every applied or pending line is a payment"
                .formatted(column.name));
      }
    }
  }

  private static FenceException markedAsCredit(Row row, Watched column) {
    return malformed(
        row,
        "the column \"%s\" marks it as a credit, so it may be a payment or a return. Name that column with --column direction=NAME, and the value of the jobs' payments with --payment-direction. If it is no direction, pass --trust-statuses"
            .formatted(column.name));
  }
}
