package dev.handofffence.internal.statement;

import static dev.handofffence.internal.statement.Mapping.defaultName;
import static dev.handofffence.internal.statement.Mapping.normalize;
import static java.util.stream.Collectors.joining;

import dev.handofffence.Amount;
import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import dev.handofffence.internal.statement.Bookings.Booking;
import dev.handofffence.internal.store.ProviderKey;
import dev.handofffence.operator.SettlementFile;
import dev.handofffence.operator.SettlementFormat.Column;
import dev.handofffence.operator.SettlementFormat.Status;
import dev.handofffence.operator.SettlementLine;
import dev.handofffence.operator.WorkFilter;
import java.io.IOException;
import java.io.InputStream;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Converts the rows of a provider's export to settlement lines. */
public final class ReportLines implements SettlementFile {

  /** A file with more unmapped statuses has probably been given the wrong column. */
  private static final int MAX_UNMAPPED = 20;

  private static final int MAX_CONTINUATIONS = 100;

  /** A spreadsheet saves 1234567890123456 as 1.23457E+15, and can save 1234 as 1,234 or 1234.0. */
  private static final Pattern ROUNDED_NUMBER =
      Pattern.compile("\\d([.,]\\d+)?[Ee]\\+\\d+|\\d+[.,]00?|\\d{1,3}(,\\d{3})+([.]00?)?");

  /** What remains of quoting, of a formula such as ="17", or of a spreadsheet's error. */
  private static final Pattern DAMAGED =
      Pattern.compile("(?s)['=\u2018\u201C\u201E].*|.*[\"\\p{Cf}].*|#(N/A|[A-Z/0]+[!?]|#+)");

  /** The apostrophe that keeps a spreadsheet from reading an ID as a number. */
  private static final Pattern TEXT_MARK = Pattern.compile("^'(?=[^']*$)");

  private static final Pattern KEY_QUOTES = Pattern.compile("[\"'={}]");

  private final Mapping mapping;
  private final CsvRows rows;
  private final Row header;
  private final ReportColumns columns;
  private final Bookings bookings;
  private final Map<String, Status> meanings = new HashMap<>();
  private final Map<String, Long> unmapped = new TreeMap<>();
  private final Map<String, BigDecimal> ignoredSums = new TreeMap<>();
  private final Map<String, BigDecimal> ignoredOppositeSums = new TreeMap<>();
  private long ignored;
  private boolean isConsumed;

  /** The row that was read to see whether it continues the one above it. */
  private @Nullable Row ahead;

  /** The fewest cells that the header or a line has had. */
  private int narrowest;

  /** By how many empty cells each line is wider than the header; -1 until the first is read. */
  private int excess = -1;

  private ReportLines(Mapping mapping, CsvRows rows) {
    this.mapping = mapping;
    this.rows = rows;
    this.header = rows.table().header();
    this.narrowest = header.filledWidth();
    this.columns = new ReportColumns(mapping, rows.table());
    this.bookings = new Bookings(mapping, columns);
    for (Status status :
        List.of(Status.APPLIED, Status.PENDING, Status.REJECTED, Status.REVERSED)) {
      meanings.put(normalize(status.name()), status);
    }
    meanings.putAll(mapping.statuses());
  }

  public static SettlementFile open(Mapping mapping, InputStream bytes) throws IOException {
    ReportColumns.requireComplete(mapping);
    return new ReportLines(mapping, CsvRows.open(bytes, mapping, ReportColumns.headers(mapping)));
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

  @Override
  public List<Amount> ignoredTotals() {
    return amounts(ignoredSums);
  }

  @Override
  public List<Amount> ignoredOppositeTotals() {
    return amounts(ignoredOppositeSums);
  }

  private static List<Amount> amounts(Map<String, BigDecimal> sums) {
    return sums.entrySet().stream().map(sum -> Amount.of(sum.getValue(), sum.getKey())).toList();
  }

  /** Returns the lines of the next row that has any, or none at the end of the file. */
  private List<SettlementLine> next() {
    for (Row row = nextRow(); row != null && unmapped.size() <= MAX_UNMAPPED; row = nextRow()) {
      // A spreadsheet saves a cleared row as separators, and joined files repeat their header.
      if (row.filledWidth() > 0 && !row.cells().equals(header.cells())) {
        List<SettlementLine> lines = linesOf(row);
        if (!lines.isEmpty()) {
          return lines;
        }
      }
    }
    if (!unmapped.isEmpty()) {
      throw unmappedStatuses();
    }
    return List.of();
  }

  /** Returns the next row with its continuation rows, or null at the end of the file. */
  private @Nullable Row nextRow() {
    Row row = ahead == null ? rows.next() : ahead;
    if (row == null || !mapping.hasContinuationRows()) {
      return row;
    }
    for (int count = 0; (ahead = rows.next()) != null && columns.isOnlyText(ahead); count++) {
      if (count == MAX_CONTINUATIONS) {
        throw row.refusal("it has over " + MAX_CONTINUATIONS + " continuation rows");
      }
      row = row.continuedBy(ahead);
    }
    return row;
  }

  private List<SettlementLine> linesOf(Row row) {
    String value = columns.uncheckedCell(row, Column.STATUS);
    Status status = columns.has(Column.STATUS) ? meanings.get(normalize(value)) : Status.APPLIED;
    List<String> ignoredFor =
        Stream.concat(
                columns.ignoredCells(row), Stream.of(value).filter(_ -> status == Status.IGNORE))
            .toList();
    if (row.cells().size() < narrowest
        && ignoredFor.stream().allMatch(String::isEmpty)
        && row.endsFile()) {
      throw row.refusal(
          "the file ends in the middle of it, so its download may be incomplete. If it is a footer, leave it out with ignore(..)");
    } else if (!ignoredFor.isEmpty() || !columns.isSelected(row) || isNotOurs(row, value)) {
      return ignore(row, /* isExpected= */ false);
    } else if (awaitsId(row, status)) {
      return ignore(row, /* isExpected= */ true);
    } else if (columns.isOnlyText(row)
        && (columns.has(Column.AMOUNT) || columns.hasOtherColumns(header))) {
      throw row.refusal(
          "it has a key, but nothing else. If it continues the text of the row above it, state that with continuationRows()");
    }
    requireWidth(row);
    if (status == null) {
      unmapped.merge(Table.quote(columns.cell(row, Column.STATUS)), 1L, Long::sum);
      return List.of();
    }
    return List.of(line(row, status, value));
  }

  /** Recorded under its key, a pending row would look like another payment than its booking. */
  private boolean awaitsId(Row row, @Nullable Status status) {
    return status == Status.PENDING
        && columns.has(Column.REFERENCE)
        && columns.uncheckedCell(row, Column.REFERENCE).isEmpty();
  }

  /**
   * Whether a row cannot be a job's line. The rent has neither a reference nor a key. A footer may
   * have text in the place of a reference, but it has no key, and lacks a status or an amount.
   */
  private boolean isNotOurs(Row row, String status) {
    Status ofEmpty = meanings.get("");
    boolean hasNoId =
        columns.uncheckedCell(row, Column.REFERENCE).isEmpty()
            && keysIn(columns.keyText(row)).isEmpty();
    boolean hasNoAmount =
        columns.has(Column.AMOUNT)
            && columns.uncheckedCell(row, Column.AMOUNT).isEmpty()
            && columns.uncheckedCell(row, Column.OPPOSITE_AMOUNT).isEmpty();
    boolean isIncomplete =
        (hasNoAmount && status.isEmpty() && (ofEmpty == null || ofEmpty == Status.APPLIED))
            || (ofEmpty == null && columns.endsBefore(row, Column.STATUS))
            || (status.isEmpty() && columns.endsBefore(row, Column.DIRECTION))
            || (status.isEmpty() && columns.endsBefore(row, Column.CURRENCY));
    // A stray separator may have moved a job's key out of its column.
    return (hasNoId && row.filledWidth() <= header.cells().size())
        || ((hasNoId || isIncomplete) && keysIn(row).findAny().isEmpty());
  }

  /**
   * Counts a row, and returns a line for its reference, for each key in it, and for its text.
   *
   * @param isExpected whether a job's whole key in it is no discrepancy
   */
  private List<SettlementLine> ignore(Row row, boolean isExpected) {
    ignored++;
    addToIgnoredSums(row);
    List<SettlementLine> lines = new ArrayList<>(2);
    String reference = withoutTextMark(columns.uncheckedCell(row, Column.REFERENCE));
    if (!reference.isEmpty()
        && reference.length() <= 255
        && reference.chars().noneMatch(Character::isISOControl)) {
      lines.add(SettlementLine.ignored(reference));
    }
    List<UUID> keys = keysIn(row).toList();
    keys.stream()
        .map(key -> SettlementLine.ignored(key.toString()).providerKey(key))
        .forEach(lines::add);
    SettlementLine text = SettlementLine.ignored("row " + row.number()).otherText(textOf(row, ""));
    if (!text.keyParts().isEmpty() && (keys.isEmpty() || !isExpected)) {
      lines.add(text);
    }
    return lines;
  }

  private void addToIgnoredSums(Row row) {
    try {
      Optional<Booking> booking = bookings.of(row);
      var sums = bookings.isOpposite(row, booking) ? ignoredOppositeSums : ignoredSums;
      booking
          .map(Booking::amount)
          .ifPresent(each ->
              sums.merge(each.currency().getCurrencyCode(), each.value().abs(), BigDecimal::add));
    } catch (FenceException _) {
      // A footer can have any text in the place of an amount.
    }
  }

  /** Returns the cells of a row, apart from one that has been read. */
  private static String textOf(Row row, String read) {
    return row.cells().stream().filter(cell -> !cell.equals(read)).collect(joining("|"));
  }

  private Stream<UUID> keysIn(Row row) {
    return Stream.concat(row.cells().stream(), Stream.of(columns.keyText(row)))
        .flatMap(text -> keysIn(text).stream())
        .distinct();
  }

  private static List<UUID> keysIn(String cell) {
    return wholeKey(cell).map(List::of).orElseGet(() -> ProviderKey.findIn(cell));
  }

  /** Unlike a reference, a key has a fixed form, so it is recognized within quotes too. */
  private static Optional<UUID> wholeKey(String cell) {
    return cell.length() < ProviderKey.DIGITS
        ? Optional.empty()
        : WorkFilter.parseId(KEY_QUOTES.matcher(cell).replaceAll(""));
  }

  /**
   * A stray separator moves the cells after it into other columns, even if the last is empty. A row
   * may be shorter than the header, because some banks omit the empty cells at its end.
   */
  private void requireWidth(Row row) {
    int named = header.cells().size();
    int beyond = Math.max(0, row.cells().size() - named);
    excess = excess < 0 ? beyond : excess;
    if (row.filledWidth() > named || beyond != excess) {
      throw row.refusal(
          ("it must have %d fields, but has %d. A separator in a text may have moved its cells."
                  + " If all rows have more fields than the header, give each column by its number%s")
              .formatted(
                  named + (beyond == excess ? 0 : excess), row.cells().size(), row.ifNotOurs()));
    }
    narrowest = Math.min(narrowest, row.cells().size());
    columns.requireDeclarations(row);
  }

  private SettlementLine line(Row row, Status status, String value) {
    String text = columns.keyText(row);
    Optional<UUID> key = wholeKey(text);
    String reference = reference(row, keysIn(text), key.isPresent());
    bookings.requireWhole(row);
    Optional<Booking> booking = bookings.of(row);
    requireAmount(row, status, booking.isPresent());
    boolean hasFailed = status == Status.REJECTED || status == Status.REVERSED;
    if (!hasFailed) {
      bookings.requireDirection(row, booking);
    }
    boolean isOpposite = !hasFailed && bookings.isOpposite(row, booking);
    String code = hasFailed ? code(row, status, value) : "";
    SettlementLine plain =
        row.checked(
            "reference must have 1 to 255 printable characters",
            () ->
                isOpposite
                    ? SettlementLine.opposite(reference)
                    : switch (status) {
                      case APPLIED -> SettlementLine.applied(reference);
                      case PENDING -> SettlementLine.pending(reference);
                      case REVERSED -> SettlementLine.reversed(code, reference);
                      case REJECTED -> SettlementLine.rejected(code, reference);
                      case IGNORE -> throw new IllegalArgumentException();
                    });
    SettlementLine keyed =
        key.isPresent()
            ? plain.providerKey(key.get())
            : row.checked("it has over 100 keys", () -> plain.providerKeyIn(text));
    String lineId = id(row, Column.LINE_ID);
    SettlementLine named =
        lineId.isEmpty()
            ? keyed
            : row.checked("line_id must have at most 255 characters", () -> keyed.lineId(lineId));
    SettlementLine booked = booking.map(Booking::amount).map(named::amount).orElse(named);
    return bookings
        .original(row)
        .map(booked::originalAmount)
        .orElse(booked)
        .otherText(textOf(row, text));
  }

  /** A row without an ID of its own is known by its key. The text around a key is no ID. */
  private String reference(Row row, List<UUID> keys, boolean isWholeKey) {
    boolean isText = !keys.isEmpty() && !isWholeKey;
    String reference =
        isText && columns.isSame(Column.REFERENCE, Column.PROVIDER_KEY)
            ? ""
            : id(row, Column.REFERENCE);
    return reference.isEmpty() && !keys.isEmpty() ? keys.getFirst().toString() : reference;
  }

  private void requireAmount(Row row, Status status, boolean hasAmount) {
    if (hasAmount || status == Status.PENDING || status == Status.REJECTED) {
      return;
    } else if (columns.has(Column.AMOUNT)) {
      throw row.refusal(
          "it is %s, but has no amount. If debits and credits have their own columns, name the other with column(OPPOSITE_AMOUNT, ..)%s"
              .formatted(
                  defaultName(status),
                  keysIn(row).findAny().isEmpty()
                      ? row.ifNotOurs()
                      : ". If it continues the row above it, name each of its cells with column(PROVIDER_KEY, ..), and state continuationRows()"));
    } else if (status == Status.REVERSED
        && !mapping.trustsStatuses()
        && columns.hasOtherColumns(row)) {
      throw row.refusal(
          "it is reversed, and another column may show that only a part came back. Read the amounts with column(AMOUNT, ..), or state with trustStatuses() that every reversal is complete");
    }
  }

  private String code(Row row, Status status, String value) {
    String code = columns.cell(row, Column.CODE);
    if (code.lines().count() > 1) {
      throw row.refusal("code must not contain a line break");
    }
    boolean isMapped = !value.isEmpty() && mapping.statuses().containsKey(normalize(value));
    return !code.isEmpty() ? code : isMapped ? value : defaultName(status);
  }

  /** A damaged reference would be stored permanently, and look like a second payment. */
  private String id(Row row, Column column) {
    String id = withoutTextMark(columns.cell(row, column));
    if (ROUNDED_NUMBER.matcher(id).matches()) {
      throw row.refusal(
          "a spreadsheet has rounded or formatted the %s as a number. Use the provider's file as it was downloaded%s"
              .formatted(defaultName(column), row.ifNotOurs()));
    } else if (DAMAGED.matcher(id).matches()) {
      throw row.refusal(
          "the %s is damaged by a quote, a formula or an invisible character. Use the provider's file as it was downloaded%s"
              .formatted(defaultName(column), row.ifNotOurs()));
    }
    return id;
  }

  private static String withoutTextMark(String cell) {
    return TEXT_MARK.matcher(cell).replaceFirst("");
  }

  private FenceException unmappedStatuses() {
    String counts =
        unmapped.entrySet().stream()
            .map(each ->
                String.format(
                    Locale.ROOT,
                    "%s (%,d %s)",
                    each.getKey(),
                    each.getValue(),
                    each.getValue() == 1 ? "line" : "lines"))
            .collect(joining(", ", "", unmapped.size() > MAX_UNMAPPED ? ", and perhaps more" : ""));
    return new FenceException(
        Problem.INVALID_REQUEST,
        "The report has statuses without a meaning: %s. Map each to applied, pending, rejected, reversed or ignore with status(..). Nothing was changed."
            .formatted(counts));
  }
}
