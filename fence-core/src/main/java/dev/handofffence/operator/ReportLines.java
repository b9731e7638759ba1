package dev.handofffence.operator;

import static dev.handofffence.operator.DefaultSettlementFormat.normalize;
import static java.util.stream.Collectors.joining;

import dev.handofffence.Amount;
import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import dev.handofffence.operator.CsvRows.Row;
import dev.handofffence.operator.SettlementFormat.Column;
import dev.handofffence.operator.SettlementFormat.Status;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.Currency;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Converts the rows of a provider's export to settlement lines. */
final class ReportLines implements SettlementFile {

  /** A file with more unmapped statuses has probably been given the wrong column. */
  private static final int MAX_UNMAPPED = 20;

  /** A spreadsheet saves 1234567890123456 as 1.23457E+15, and can save 1234 as 1,234 or 1234.0. */
  private static final Pattern ROUNDED_NUMBER =
      Pattern.compile("\\d([.,]\\d+)?[Ee]\\+\\d+|\\d+[.,]00?|\\d{1,3}(,\\d{3})+([.]00?)?");

  /** What remains of quoting, of a formula such as ="17", or of a spreadsheet's error. */
  private static final Pattern DAMAGED =
      Pattern.compile("(?s)['=\u2018\u201C\u201E].*|.*[\"\\p{Cf}].*|#(N/A|[A-Z/0]+[!?]|#+)");

  /** A plus that is not part of an exponent. */
  private static final Pattern PLUS_SIGN = Pattern.compile("(?<!\\d[Ee])\\+");

  private static final Pattern KEY_QUOTES = Pattern.compile("[\"'={}]");

  private static final int KEY_DIGITS = 32;

  private final DefaultSettlementFormat format;
  private final CsvRows rows;
  private final ReportColumns columns;
  private final UnmappedColumns otherColumns;
  private final Map<String, Status> meanings = new HashMap<>();
  private final Map<String, Long> unmapped = new TreeMap<>();
  private long ignored;
  private boolean isConsumed;

  /** Whether the positive amounts are marked as credits; null until the first has been read. */
  private @Nullable Boolean marksCredits;

  /** The number of cells in each line; 0 until the first has been read. */
  private int width;

  ReportLines(DefaultSettlementFormat format, CsvRows rows) {
    this.format = format;
    this.rows = rows;
    this.columns = new ReportColumns(format, rows.header());
    this.otherColumns = new UnmappedColumns(format, columns, rows.header());
    for (Status status :
        List.of(Status.APPLIED, Status.PENDING, Status.REJECTED, Status.REVERSED)) {
      meanings.put(normalize(status.name()), status);
    }
    meanings.putAll(format.statuses());
  }

  @Override
  public Stream<SettlementLine> lines() {
    if (isConsumed) { // a second stream would look like a report that lacks every payment
      throw new IllegalStateException("The lines of a settlement file can be consumed only once");
    }
    isConsumed = true;
    return Stream.generate(this::next).takeWhile(lines -> !lines.isEmpty()).flatMap(List::stream);
  }

  @Override
  public long ignored() {
    return ignored;
  }

  /** Returns the lines of the next row that has any, or none at the end of the file. */
  private List<SettlementLine> next() {
    for (Row row = rows.next(); row != null && unmapped.size() <= MAX_UNMAPPED; row = rows.next()) {
      // A spreadsheet saves a cleared row as separators, and joined files repeat their header.
      if (row.cells().stream().allMatch(String::isEmpty)
          || row.cells().equals(rows.header().cells())) {
        continue;
      }
      String value = columns.has(Column.STATUS) ? columns.cell(row, Column.STATUS) : "applied";
      Status status = meanings.get(normalize(value));
      if (status == Status.IGNORE) {
        ignored++;
        List<SettlementLine> lines = ignoredLines(row);
        if (!lines.isEmpty()) {
          return lines;
        }
        continue;
      } else if (status != null || row.cells().size() > 1) {
        requireWidth(row);
      }
      if (status != null) {
        return List.of(line(row, status, value));
      }
      unmapped.merge(value.substring(0, Math.min(value.length(), 50)), 1L, Long::sum);
    }
    if (!unmapped.isEmpty()) {
      throw unmappedStatuses();
    }
    otherColumns.finish();
    return List.of();
  }

  /**
   * Returns a line for the reference of an ignored row, and for each key in it. The row's layout is
   * not checked, so a key counts in any cell.
   */
  private List<SettlementLine> ignoredLines(Row row) {
    List<SettlementLine> lines = new ArrayList<>(2);
    String reference = columns.uncheckedCell(row, Column.REFERENCE);
    if (!reference.isEmpty()
        && reference.length() <= 255
        && reference.chars().noneMatch(Character::isISOControl)) {
      lines.add(SettlementLine.ignored(reference));
    }
    for (String cell : row.cells()) {
      key(cell)
          .ifPresent(key -> lines.add(SettlementLine.ignored(key.toString()).providerKey(key)));
    }
    return lines;
  }

  /** Unlike a reference, a key has a fixed form, so it is recognized within quotes too. */
  private static Optional<UUID> key(String cell) {
    return cell.length() < KEY_DIGITS
        ? Optional.empty()
        : WorkFilter.parseId(KEY_QUOTES.matcher(cell).replaceAll(""));
  }

  /** A stray separator moves the cells after it into other columns, even if the last is empty. */
  private void requireWidth(Row row) {
    List<String> cells = row.cells();
    int named = rows.header().cells().size();
    if (width == 0) {
      boolean fits = cells.size() >= columns.width() && cells.size() <= named + 1;
      width = fits ? cells.size() : named;
    }
    if (cells.size() != width || (width > named && !cells.get(named).isEmpty())) {
      throw malformed(
          row,
          "it must have %d fields, but has %d".formatted(Math.min(width, named), cells.size()));
    }
    columns.requireNoHiddenStatus(row);
  }

  private SettlementLine line(Row row, Status status, String value) {
    String reference = id(row, Column.REFERENCE);
    String code = columns.cell(row, Column.CODE);
    boolean hasFailed = status == Status.REJECTED || status == Status.REVERSED;
    boolean isMapped = format.statuses().containsKey(normalize(value));
    if (reference.isEmpty()) {
      throw malformed(
          row,
          "its reference is empty. If no job makes such lines, as with fees, map their status to ignore");
    } else if (!hasFailed && !isMapped && !code.isEmpty()) {
      throw malformed(row, "only a rejected or reversed operation can have a code");
    } else if (code.lines().count() > 1) {
      throw malformed(row, "code must not contain a line break");
    }
    String fallback = isMapped && !value.isEmpty() ? value : status.name().toLowerCase(Locale.ROOT);
    String reason = code.isEmpty() ? fallback : code;
    String lineId = id(row, Column.LINE_ID);
    Optional<Amount> own = amount(row, Column.AMOUNT);
    Optional<Amount> booked = booked(row, own);
    if (booked.isEmpty()
        && columns.has(Column.AMOUNT)
        && (status == Status.APPLIED || status == Status.REVERSED)) {
      throw malformed(
          row,
          "it is %s, but has no amount. If debits and credits have their own columns, name the other with --column opposite_amount=NAME"
              .formatted(DefaultSettlementFormat.defaultName(status)));
    }
    boolean isOpposite =
        !hasFailed && (hasOtherDirection(row) || (booked.isPresent() && hasOtherSign(row, own)));
    if (status == Status.REVERSED) {
      otherColumns.addReversal(row);
    } else if (!hasFailed && !isOpposite) {
      otherColumns.addPayment(row);
    }
    SettlementLine line =
        checked(
            row,
            "reference must have 1 to 255 printable characters",
            () ->
                isOpposite
                    ? SettlementLine.opposite(reference)
                    : switch (status) {
                      case APPLIED -> SettlementLine.applied(reference);
                      case PENDING -> SettlementLine.pending(reference);
                      case REVERSED -> SettlementLine.reversed(reason, reference);
                      case REJECTED -> SettlementLine.rejected(reason, reference);
                      case IGNORE -> throw new IllegalArgumentException();
                    });
    SettlementLine keyed =
        key(columns.cell(row, Column.PROVIDER_KEY)).map(line::providerKey).orElse(line);
    SettlementLine named =
        lineId.isEmpty()
            ? keyed
            : checked(row, "line_id must have at most 255 characters", () -> keyed.lineId(lineId));
    return booked.map(named::amount).orElse(named);
  }

  /** A damaged reference would be stored permanently, and look like a second payment. */
  private String id(Row row, Column column) {
    String id = columns.cell(row, column);
    String name = DefaultSettlementFormat.defaultName(column);
    if (ROUNDED_NUMBER.matcher(id).matches()) {
      throw malformed(
          row,
          "a spreadsheet has rounded or formatted the %s as a number. Use the provider's file as it was downloaded"
              .formatted(name));
    } else if (DAMAGED.matcher(id).matches()) {
      throw malformed(
          row,
          "the %s is damaged by a quote, a formula or an invisible character. Use the provider's file as it was downloaded"
              .formatted(name));
    }
    return id;
  }

  /** Returns the amount of the column that has one, which is zero only if no other is. */
  private Optional<Amount> booked(Row row, Optional<Amount> own) {
    Optional<Amount> opposite = amount(row, Column.OPPOSITE_AMOUNT);
    if (signum(own) != 0 && signum(opposite) != 0) {
      throw malformed(row, "only one of its amount columns can have an amount");
    }
    return own.isEmpty() || signum(opposite) != 0 ? opposite : own;
  }

  private boolean hasOtherDirection(Row row) {
    if (format.paymentDirection().isEmpty()) {
      return false;
    }
    String direction = columns.cell(row, Column.DIRECTION);
    if (direction.isEmpty()) {
      throw malformed(row, "its direction is empty, so it may be a payment or a return");
    }
    return !direction.equalsIgnoreCase(format.paymentDirection().get());
  }

  /**
   * Whether an applied or pending line with an amount is no payment. A statement calls a credit
   * "booked" too, and a return carries the key of its payment.
   *
   * @param own the amount in the column of the payments
   */
  private boolean hasOtherSign(Row row, Optional<Amount> own) {
    String cell = columns.cell(row, Column.AMOUNT);
    boolean isCredit = own.isPresent() && AmountNotation.marksCredit(cell, own.get().currency());
    if (format.paymentSign().isEmpty()
        && (signum(own) < 0 || isCredit || PLUS_SIGN.matcher(cell).find())) {
      throw malformed(
          row,
          "its amount has a sign, so it may be a payment or a return. Say which sign the jobs' payments have, with --payment-sign -, + or C for CR");
    }
    char sign = format.paymentSign().orElse('+');
    if (sign == '+' && isCredit) {
      throw malformed(
          row,
          "its amount is marked CR, so it may be a payment or a return. If the jobs' payments have that mark, pass --payment-sign C. If they have none, replace the mark with a minus");
    }
    if (signum(own) > 0) {
      requireEqualMarks(row, isCredit);
    }
    return signum(own) != (sign == '-' ? -1 : 1) || (sign == 'C' && !isCredit);
  }

  /** A card's statement marks only its credits, so both directions would look positive. */
  private void requireEqualMarks(Row row, boolean isCredit) {
    if (marksCredits != null && marksCredits != isCredit) {
      throw malformed(
          row,
          "some amounts are marked CR and others have no mark, so their signs do not tell payments from returns. Mark the debits with DR or a minus");
    }
    marksCredits = isCredit;
  }

  private static int signum(Optional<Amount> amount) {
    return amount.map(each -> each.value().signum()).orElse(0);
  }

  private Optional<Amount> amount(Row row, Column column) {
    String cell = columns.cell(row, column);
    if (cell.isEmpty()) {
      return Optional.empty();
    }
    AmountNotation notation = format.amounts().orElseThrow();
    String code = format.currency().orElseGet(() -> columns.cell(row, Column.CURRENCY));
    Currency currency =
        checked(
            row,
            "currency must be an ISO 4217 code, such as EUR",
            () -> Amount.of(BigDecimal.ZERO, code).currency());
    String rule = "amount must be " + notation.description + ", in " + currency;
    return Optional.of(
        checked(row, rule, () -> notation.parse(cell, currency))
            .orElseThrow(() -> malformed(row, rule)));
  }

  private static <T> T checked(Row row, String rule, Supplier<T> value) {
    try {
      return value.get();
    } catch (FenceException e) {
      throw malformed(row, rule);
    }
  }

  private FenceException unmappedStatuses() {
    String counts =
        unmapped.entrySet().stream()
            .map(each ->
                String.format(
                    Locale.ROOT,
                    "\"%s\" (%,d %s)",
                    each.getKey(),
                    each.getValue(),
                    each.getValue() == 1 ? "line" : "lines"))
            .collect(joining(", ", "", unmapped.size() > MAX_UNMAPPED ? ", and perhaps more" : ""));
    return new FenceException(
        Problem.INVALID_REQUEST,
        "The report has statuses without a meaning: %s. Map each to applied, pending, rejected, reversed or ignore, as in --status Settled=applied. Nothing was changed."
            .formatted(counts));
  }

  static FenceException malformed(Row row, String rule) {
    return new FenceException(
        Problem.INVALID_REQUEST,
        "Line "
            + row.number()
            + " of the report cannot be used: "
            + rule
            + ". Nothing was changed.");
  }
}
