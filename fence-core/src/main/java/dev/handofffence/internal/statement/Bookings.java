package dev.handofffence.internal.statement;

import dev.handofffence.Amount;
import dev.handofffence.operator.SettlementFormat.Column;
import java.math.BigDecimal;
import java.util.Currency;
import java.util.Optional;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Reads the amount and the direction of the rows of one file. */
final class Bookings {

  /** A plus that is not part of an exponent. */
  private static final Pattern PLUS_SIGN = Pattern.compile("(?<!\\d[Ee])\\+");

  /**
   * The amount of a row.
   *
   * @param isInOwnColumn false if it stands in the column of the other direction
   */
  record Booking(Amount amount, boolean isInOwnColumn) {}

  private final Mapping mapping;
  private final ReportColumns columns;

  /** Whether the positive amounts are marked as credits; null until the first has been read. */
  private @Nullable Boolean marksCredits;

  /** The fewest decimals that an amount in a row's last cell has had; -1 until one is read. */
  private int fewestDecimals = -1;

  Bookings(Mapping mapping, ReportColumns columns) {
    this.mapping = mapping;
    this.columns = columns;
  }

  /** Returns the amount of the column that has one, which is zero only if no other is. */
  Optional<Booking> of(Row row) {
    Optional<Amount> own = amount(row, Column.AMOUNT, Column.CURRENCY);
    Optional<Amount> opposite = amount(row, Column.OPPOSITE_AMOUNT, Column.CURRENCY);
    if (isMoney(own) && isMoney(opposite)) {
      throw row.refusal("only one of its amount columns can have an amount");
    }
    boolean isOwn = own.isPresent() && !isMoney(opposite);
    return (isOwn ? own : opposite).map(amount -> new Booking(amount, isOwn));
  }

  /** Refuses a file that ends in an amount with fewer decimals than all those above it. */
  void requireWhole(Row row) {
    if (row.cells().getLast().isEmpty()
        || !(columns.endsWith(row, Column.AMOUNT)
            || columns.endsWith(row, Column.OPPOSITE_AMOUNT))) {
      return;
    }
    int decimals = mapping.amounts().orElseThrow().decimals(row.cells().getLast());
    if (row.endsFile() && decimals < fewestDecimals) {
      throw row.refusal(
          "the file ends in an amount with fewer decimals than the others, so its download may be incomplete. If the amount is right, add a line break after it");
    }
    fewestDecimals = fewestDecimals < 0 ? decimals : Math.min(fewestDecimals, decimals);
  }

  /** Returns the amount before a conversion. Banks leave it empty or zero if there was none. */
  Optional<Amount> original(Row row) {
    return columns.cell(row, Column.ORIGINAL_CURRENCY).isEmpty()
        ? Optional.empty()
        : amount(row, Column.ORIGINAL_AMOUNT, Column.ORIGINAL_CURRENCY)
            .filter(amount -> amount.value().signum() != 0);
  }

  /**
   * Whether a row is no payment. A statement calls a credit "booked" too, and a return carries the
   * key of its payment.
   */
  boolean isOpposite(Row row, Optional<Booking> booking) {
    String direction = columns.cell(row, Column.DIRECTION);
    return (columns.has(Column.DIRECTION)
            && mapping.paymentDirections().stream().noneMatch(direction::equalsIgnoreCase))
        || booking.filter(each -> !hasPaymentSign(row, each)).isPresent();
  }

  private boolean hasPaymentSign(Row row, Booking booking) {
    char sign = mapping.paymentSign().orElse('+');
    return booking.isInOwnColumn
        && booking.amount.value().signum() == (sign == '-' ? -1 : 1)
        && (sign != 'C' || isCredit(row, booking));
  }

  /** Refuses an applied or pending row of which {@link #isOpposite} could be wrong. */
  void requireDirection(Row row, Optional<Booking> booking) {
    if (columns.has(Column.DIRECTION)) {
      String direction = columns.cell(row, Column.DIRECTION);
      if (direction.isEmpty()) {
        throw row.refusal("its direction is empty, so it may be a payment or a return");
      } else if (mapping.paymentDirections().stream().noneMatch(direction::equalsIgnoreCase)) {
        return;
      }
    }
    booking.filter(Booking::isInOwnColumn).ifPresent(own -> requireSign(row, own));
  }

  private void requireSign(Row row, Booking own) {
    boolean isCredit = isCredit(row, own);
    int signum = own.amount.value().signum();
    if (mapping.paymentSign().isEmpty()
        && (signum < 0 || isCredit || PLUS_SIGN.matcher(columns.cell(row, Column.AMOUNT)).find())) {
      throw row.refusal(
          "its amount has a sign, so it may be a payment or a return. Say which sign the jobs' payments have with paymentSign(..): -, + or C for CR");
    } else if (isCredit && mapping.paymentSign().orElse('+') == '+') {
      throw row.refusal(
          "its amount is marked CR, so it may be a payment or a return. If the jobs' payments have that mark, set paymentSign(..) to C. If they have none, replace the mark with a minus");
    } else if (signum > 0) {
      // A card's statement marks only its credits, so both directions would look positive.
      if (marksCredits != null && marksCredits != isCredit) {
        throw row.refusal(
            "some amounts are marked CR and others have no mark, so their signs do not tell payments from returns. Mark the debits with DR or a minus");
      }
      marksCredits = isCredit;
    }
  }

  private boolean isCredit(Row row, Booking own) {
    return AmountNotation.marksCredit(columns.cell(row, Column.AMOUNT), own.amount.currency());
  }

  private static boolean isMoney(Optional<Amount> amount) {
    return amount.filter(each -> each.value().signum() != 0).isPresent();
  }

  private Optional<Amount> amount(Row row, Column column, Column currencies) {
    String cell = columns.cell(row, column);
    // Of two columns, the one without an amount may have a dash.
    if (cell.isEmpty() || (cell.equals("-") && columns.has(Column.OPPOSITE_AMOUNT))) {
      return Optional.empty();
    }
    AmountNotation notation = mapping.amounts().orElseThrow();
    String code =
        columns.has(currencies) ? columns.cell(row, currencies) : mapping.currency().orElseThrow();
    Currency currency =
        row.checked(
            Mapping.defaultName(currencies) + " must be an ISO 4217 code, such as EUR",
            () -> Amount.of(BigDecimal.ZERO, code).currency());
    String rule =
        Mapping.defaultName(column) + " must be " + notation.description + ", in " + currency;
    return Optional.of(
        row.checked(rule, () -> notation.parse(cell, currency))
            .orElseThrow(() -> row.refusal(rule + row.ifNotOurs())));
  }
}
