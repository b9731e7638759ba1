package dev.handofffence.stripe;

import static java.util.Objects.requireNonNull;

import com.google.errorprone.annotations.CheckReturnValue;
import dev.handofffence.Amount;
import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import dev.handofffence.Provisional;
import dev.handofffence.WorkDefinition;
import dev.handofffence.operator.AuditInfo;
import dev.handofffence.operator.CommandResult;
import dev.handofffence.operator.SettlementAdmin;
import dev.handofffence.operator.SettlementResult;
import dev.handofffence.operator.WorkOperator;
import java.io.IOException;
import java.math.BigDecimal;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Locale;

/**
 * Checks the jobs of one Stripe account against its itemized balance report. Rows that none of
 * these jobs made are ignored. Immutable and thread-safe.
 *
 * <p>Create the report with https://docs.stripe.com/reports/api, and download its file:
 *
 * <pre>{@code
 * ReportRunCreateParams.builder()
 *     .setReportType("balance_change_from_activity.itemized.3")
 *     .setParameters(ReportRunCreateParams.Parameters.builder()
 *         .setIntervalStart(from.getEpochSecond())
 *         .setIntervalEnd(to.getEpochSecond())
 *         .addAllColumn(StripeSettlements.columns())
 *         .build());
 * }</pre>
 *
 * <p>Only the row of a card charge proves a success. Debits and refunds get their rows while they
 * are still pending, and holds on a customer's funds and their cancellations get none
 * (https://docs.stripe.com/reports/balance-transaction-types). {@link #applyReport} therefore asks
 * Stripe about each other row of a job, and about each job that succeeded in the period and is not
 * listed. It reports an unlisted job as missing only if Stripe does not confirm its success.
 */
@Provisional
public sealed interface StripeSettlements permits DefaultStripeSettlements {

  /**
   * Creates the check. Sends no request.
   *
   * @param operator records the discrepancies; pass its {@link WorkOperator#dryRun} for a preview
   * @param account the account whose reports are checked
   * @param definitions the definitions of all Stripe jobs; those that do not use this account are
   *     skipped. Other contracts are not checked, and each is logged once. However, {@link
   *     #applyReport} refuses a report that takes back a payment or refund which one of their jobs
   *     still counts as made.
   * @return the check, for all scopes
   * @throws FenceException {@link Problem#INVALID_REQUEST} if no definition has a Stripe adapter
   */
  static StripeSettlements of(
      WorkOperator operator,
      StripeAccount account,
      List<? extends WorkDefinition<?, ?>> definitions) {
    return new DefaultStripeSettlements(
        requireNonNull(operator, "operator"),
        JobTypes.of((DefaultStripeAccount) account, definitions),
        null);
  }

  /**
   * {@return the columns that a report should have, in any order; others are ignored} Without the
   * last four, amounts are not compared.
   */
  static List<String> columns() {
    return ItemizedReport.COLUMNS;
  }

  /**
   * Converts the amount of a request to Stripe, so that a contract can declare it. Unlike ISO 4217,
   * Stripe counts ISK and UGX in hundredths, and MGA in whole units.
   *
   * @param amount the number that is sent to Stripe
   * @param currency an ISO 4217 code, in any letter case
   * @return the amount that Stripe's report shows
   * @throws dev.handofffence.FenceException if the currency is unknown
   */
  static Amount amount(long amount, String currency) {
    return switch (currency.toUpperCase(Locale.ROOT)) {
      case "ISK", "UGX" -> Amount.of(BigDecimal.valueOf(amount, 2), currency);
      case "MGA" -> Amount.of(BigDecimal.valueOf(amount), currency);
      default -> Amount.ofMinorUnits(amount, currency);
    };
  }

  /**
   * Restricts the check to one scope. This is required with {@link StripeAdapters#perScope}.
   *
   * @param scope the scope
   * @return a copy with this scope
   */
  @CheckReturnValue
  StripeSettlements inScope(String scope);

  /**
   * Converts a report, and passes it to {@link SettlementAdmin#applyReport}. The lines of the jobs
   * are held in memory. It is safe to repeat.
   *
   * @param report the CSV file, as Stripe has written it
   * @param from the start of the report's interval, inclusive
   * @param to the end of the report's interval, exclusive
   * @param audit the reason and actor
   * @return the discrepancies
   * @throws IOException if the file cannot be read, or Stripe cannot be asked; nothing has changed
   * @throws FenceException {@link Problem#INVALID_REQUEST} if the file is malformed, lacks a column
   *     or has only rows of another period, if a required scope or definition is missing, or if the
   *     account has no jobs; nothing has changed. Otherwise as for {@link
   *     SettlementAdmin#applyReport}
   */
  SettlementResult applyReport(Path report, Instant from, Instant to, AuditInfo audit)
      throws IOException;

  /**
   * After a failover or restore, applies a report and passes it to {@link SettlementAdmin#release}.
   * <b>The report must cover the whole period in which commits were lost, or a job that has paid
   * can be recorded as unpaid.</b> It is safe to repeat, and has no dry run. The discrepancies are
   * recorded as conflicts.
   *
   * <p>An unfinished job is normally resolved by its reconciler. This method is mainly for finished
   * jobs whose effect is unknown because the failover may have lost the record of a retry. If the
   * report does not list such a job as paid, its effect becomes {@code NO}. Jobs that place a hold
   * on a customer's funds or cancel a PaymentIntent are left out, because they move no money, and
   * so no report lists them.
   *
   * <p>The file must have a row for every payment and refund that the store records as having
   * succeeded in the period, because a missing row is the only sign that the file is incomplete. A
   * debit gets its row days before it succeeds, so pass a file that begins that much earlier than
   * {@code from}.
   *
   * @param report the CSV file, as Stripe has written it
   * @param from the start of the period, inclusive; normally the failover's {@code reportFrom}
   * @param to the end of the report's interval, exclusive
   * @param audit the reason and actor
   * @return the numbers of released and refused jobs
   * @throws IOException if the file cannot be read, or Stripe cannot be asked; nothing has changed
   * @throws FenceException as for {@link #applyReport} and {@link SettlementAdmin#release}, and
   *     {@link Problem#INVALID_REQUEST} if the account has only holds and cancellations
   */
  CommandResult release(Path report, Instant from, Instant to, AuditInfo audit) throws IOException;
}
