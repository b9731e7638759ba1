package dev.handofffence.stripe;

import de.siegmar.fastcsv.reader.CsvParseException;
import de.siegmar.fastcsv.reader.CsvReader;
import de.siegmar.fastcsv.reader.CsvRecord;
import dev.handofffence.Amount;
import dev.handofffence.FenceException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.math.BigDecimal;
import java.nio.file.Path;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Reads the CSV file of https://docs.stripe.com/reports/report-types/balance. The categories are
 * those of https://docs.stripe.com/reports/reporting-categories.
 */
final class ItemizedReport {

  private static final String CREATED = "created_utc";
  private static final String CATEGORY = "reporting_category";
  private static final String SOURCE = "source_id";
  private static final String PAYMENT_INTENT = "payment_intent_id";
  private static final String METHOD = "payment_method_type";

  // The amount and currency of the request, and those in the account's balance.
  private static final String AMOUNT = "customer_facing_amount";
  private static final String CURRENCY = "customer_facing_currency";
  private static final String GROSS = "gross";
  private static final String BALANCE_CURRENCY = "currency";

  /**
   * The kinds whose metadata the report needs. A hold (a payment that only reserves the amount)
   * uses the same metadata keys as a payment, and a cancellation has none.
   */
  private static final List<Kind> WITH_METADATA = List.of(Kind.PAYMENT, Kind.CAPTURE, Kind.REFUND);

  private static final List<String> REQUIRED =
      Stream.concat(
              Stream.of(CREATED, CATEGORY, SOURCE, PAYMENT_INTENT, METHOD),
              WITH_METADATA.stream().flatMap(kind -> entries(kind).map(name -> column(kind, name))))
          .toList();

  static final List<String> COLUMNS =
      Stream.concat(REQUIRED.stream(), Stream.of(AMOUNT, CURRENCY, GROSS, BALANCE_CURRENCY))
          .toList();

  /**
   * A job's operation that a row is about.
   *
   * @param provesSuccess whether Stripe writes such a row only after a success
   * @param amount empty unless the row has the amount that the job has requested
   */
  record Item(JobTypes.Job job, String id, boolean provesSuccess, Optional<Amount> amount) {}

  private final List<String> header;
  private final JobTypes types;
  private final List<Item> items = new ArrayList<>();

  private ItemizedReport(List<String> header, JobTypes types) {
    List<String> missing = REQUIRED.stream().filter(column -> !header.contains(column)).toList();
    if (!missing.isEmpty()) {
      throw invalid(
          "lacks the columns " + missing + "; create it with StripeSettlements.columns()");
    }
    this.header = header;
    this.types = types;
  }

  static List<Item> read(Path file, Instant from, Instant to, JobTypes types) throws IOException {
    try (CsvReader<CsvRecord> csv = CsvReader.builder().detectBomHeader(true).ofCsvRecord(file)) {
      Iterator<CsvRecord> rows = csv.iterator();
      var report = new ItemizedReport(rows.hasNext() ? rows.next().getFields() : List.of(), types);
      // Refuse a file whose rows are all from outside the period, because the caller has probably
      // passed the wrong file or interval. Some such rows are allowed: a debit gets its row days
      // before it succeeds, so the file may have to begin earlier. An empty file is allowed too.
      boolean isOfPeriod = !rows.hasNext();
      while (rows.hasNext()) {
        CsvRecord row = rows.next();
        Instant created = report.createdAt(row);
        isOfPeriod |= !created.isBefore(from) && created.isBefore(to);
        report.add(row);
      }
      if (!isOfPeriod) {
        throw invalid(
            "has no row from %s to %s; pass the report's own interval".formatted(from, to));
      }
      return report.items;
    } catch (CsvParseException e) {
      throw invalid("is not valid CSV: " + e.getMessage());
    } catch (UncheckedIOException e) {
      throw new IOException("Cannot read " + file, e);
    }
  }

  private void add(CsvRecord row) {
    // Only the row of a card charge proves a success. Debits and refunds get their rows while they
    // are still pending.
    boolean isCard = field(row, METHOD).equals("card");
    switch (field(row, CATEGORY)) {
      case "charge" -> add(row, Kind.PAYMENT.object, PAYMENT_INTENT, isCard);
      case "charge_failure", "dispute" -> add(row, Kind.PAYMENT.object, PAYMENT_INTENT, false);
      case "refund", "refund_failure" -> add(row, Kind.REFUND.object, SOURCE, false);
      default -> {} // such as a fee, or the uncaptured rest of a hold
    }
  }

  /**
   * Adds an item for each job that the row's metadata names. Only the metadata of the given type of
   * object is read, because the row of a refund also has that of its payment, which names another
   * job. A job without a definition gets an item only if the row may take its money back.
   */
  private void add(CsvRecord row, String object, String idColumn, boolean provesSuccess) {
    Map<String, String> metadata = new HashMap<>();
    for (Kind kind : WITH_METADATA) {
      if (kind.object.equals(object)) {
        entries(kind).forEach(name -> metadata.put(name, field(row, column(kind, name))));
      }
    }
    boolean mayBeReturn = !List.of("charge", "refund").contains(field(row, CATEGORY));
    for (JobTypes.Job job : types.jobsOf(object, metadata, /* isHold= */ false)) {
      types.warnIfUnknown(job.contract().name());
      if (!job.isDefined() && !mayBeReturn) {
        continue;
      } else if (!field(row, idColumn).matches("\\w{1,255}")) {
        throw malformed(row, idColumn);
      }
      items.add(new Item(job, field(row, idColumn), provesSuccess, amount(row, job.kind())));
    }
  }

  /**
   * A dispute can be for a part of a payment, and so can a capture. Only the balance shows what was
   * captured, and that cannot be compared after a conversion. No row has the amount of a hold.
   */
  private Optional<Amount> amount(CsvRecord row, Kind kind) {
    String currency = optional(row, CURRENCY);
    boolean isCapture = kind == Kind.CAPTURE;
    String column = isCapture ? GROSS : AMOUNT;
    if (!List.of("charge", "refund").contains(field(row, CATEGORY))
        || !kind.hasBalanceRows()
        || optional(row, column).isEmpty()
        || (isCapture && !currency.equals(optional(row, BALANCE_CURRENCY)))) {
      return Optional.empty();
    }
    try {
      return Optional.of(Amount.of(new BigDecimal(field(row, column)), currency));
    } catch (NumberFormatException | FenceException e) {
      throw malformed(row, column + " and " + CURRENCY);
    }
  }

  private String optional(CsvRecord row, String column) {
    return header.contains(column) ? field(row, column) : "";
  }

  private Instant createdAt(CsvRecord row) {
    try {
      return Instant.parse(field(row, CREATED).replace(' ', 'T') + "Z");
    } catch (DateTimeParseException e) {
      throw malformed(row, CREATED);
    }
  }

  private String field(CsvRecord row, String column) {
    return row.getField(header.indexOf(column));
  }

  /** Returns the metadata keys with which an operation of this kind names its job. */
  private static Stream<String> entries(Kind kind) {
    return Stream.of(kind.providerKey, kind.contract, kind.scope);
  }

  private static String column(Kind kind, String entry) {
    return (kind == Kind.REFUND ? "refund" : "payment") + "_metadata[" + entry + "]";
  }

  private static FenceException malformed(CsvRecord row, String column) {
    return invalid("has no valid " + column + " in line " + row.getStartingLineNumber());
  }

  private static FenceException invalid(String problem) {
    return DefaultStripeAccount.invalid("the report " + problem);
  }
}
