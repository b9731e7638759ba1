package dev.handofffence.stripe;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.stripe.param.PaymentIntentCreateParams;
import com.stripe.param.RefundCreateParams;
import dev.handofffence.Amount;
import dev.handofffence.Effect;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkDefinition;
import dev.handofffence.WorkState;
import dev.handofffence.operator.AuditInfo;
import dev.handofffence.operator.CommandResult;
import dev.handofffence.operator.SettlementLine;
import dev.handofffence.operator.SettlementResult;
import dev.handofffence.operator.WorkFilter;
import dev.handofffence.operator.WorkOperator;
import dev.handofffence.operator.WorkView;
import dev.handofffence.testing.CapturedLog;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import javax.sql.DataSource;
import okhttp3.OkHttpClient;
import okhttp3.Protocol;
import okhttp3.Response;
import okhttp3.ResponseBody;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests itemized reports. The columns are those of
 * https://docs.stripe.com/reports/report-types/balance, and the rows follow
 * https://docs.stripe.com/reports/balance-transaction-types.
 */
class StripeSettlementsTest extends StripeFixture {

  private static final String CARD = "pm_card_visa";
  private static final String DEBIT = "pm_usBankAccount_success";
  private static final String BANK = "us_bank_account";
  private static final AuditInfo AUDIT = AuditInfo.reason("daily report");
  private static final List<String> METADATA =
      List.of(
          "payment_metadata[fence_provider_key]",
          "payment_metadata[fence_contract]",
          "payment_metadata[fence_scope]",
          "payment_metadata[fence_capture_provider_key]",
          "payment_metadata[fence_capture_contract]",
          "payment_metadata[fence_capture_scope]",
          "refund_metadata[fence_provider_key]",
          "refund_metadata[fence_contract]",
          "refund_metadata[fence_scope]");
  private static final String HEADER =
      "created_utc,description,reporting_category,source_id,payment_intent_id,payment_method_type,"
          + String.join(",", METADATA);

  private static final String AMOUNTS =
      ",customer_facing_amount,customer_facing_currency,gross,currency";

  private final List<String> rows = new ArrayList<>();
  private Path file;
  private WorkOperator operator;
  private StripeSettlements settlements;

  @BeforeEach
  void createCheck(DataSource database, @TempDir Path directory) {
    file = directory.resolve("report.csv");
    operator = WorkOperator.of(database);
    settlements = StripeSettlements.of(operator, account, definitions);
  }

  /** The tests share a database, and an open failover would make their jobs ambiguous. */
  @AfterEach
  void endFailovers() {
    operator
        .failovers()
        .list()
        .forEach(each -> operator.failovers().confirmNoDataLoss(each.id(), AUDIT));
  }

  /** The numbers follow https://docs.stripe.com/currencies. */
  @ParameterizedTest
  @CsvSource({
    "usd,500000,5000.00",
    "jpy,5000,5000",
    "isk,500000,5000",
    "ugx,500000,5000",
    "mga,5000,5000"
  })
  void amountOfARequest_isThatOfTheReport(String currency, long sent, String booked)
      throws IOException {
    var charge =
        StripeAccount.contract("charge-" + currency, String.class)
            .amount(_ -> StripeSettlements.amount(sent, currency));
    var definition =
        define(
            charge,
            account.payment(method ->
                PaymentIntentCreateParams.builder()
                    .setAmount(sent)
                    .setCurrency(currency)
                    .setCustomer("cus_1")
                    .setPaymentMethod(method)));
    worker.register(definition);
    attempt(charge, CARD);
    String row =
        "2020-02-27 02:29:43,,charge,ch_1,pi_1,card,%s,%s,default,,,,,,,%3$s,%4$s,%3$s,%4$s"
            .formatted(job(charge).providerKey(), charge.name(), booked, currency);

    SettlementResult result = check(account, definition, row);

    assertThat(result.compared()).isOne();
    assertThat(result.agrees()).isTrue();
  }

  @Test
  void rateLimit_isWaitedOut() throws IOException {
    refund(() -> {});
    AtomicInteger requests = new AtomicInteger();
    String error = "{\"error\": {\"type\": \"invalid_request_error\", \"code\": \"rate_limit\"}}";
    StripeAccount busy =
        account.httpClient(
            new OkHttpClient.Builder()
                .addInterceptor(chain ->
                    chain.request().url().encodedPath().endsWith("/re_1")
                            && requests.incrementAndGet() == 1
                        ? new Response.Builder()
                            .request(chain.request())
                            .protocol(Protocol.HTTP_1_1)
                            .code(429)
                            .message("")
                            .body(ResponseBody.create(error, null))
                            .build()
                        : chain.proceed(chain.request()))
                .build());
    var definition =
        define(REFUND, busy.refund(id -> RefundCreateParams.builder().setPaymentIntent(id)));
    String row =
        "2020-02-27 03:29:43,,refund,re_1,pi_1,card,,,,,,,%s,refund,default,,,,"
            .formatted(job(REFUND).providerKey());

    assertThat(check(busy, definition, row).lines()).isPositive();
    assertThat(requests.get()).isGreaterThan(1);
  }

  private SettlementResult check(StripeAccount own, WorkDefinition<?, ?> definition, String row)
      throws IOException {
    Files.write(file, List.of(HEADER + AMOUNTS, row));
    return StripeSettlements.of(operator, own, List.of(definition))
        .applyReport(file, Instant.EPOCH, Instant.parse("9999-01-01T00:00:00Z"), AUDIT);
  }

  @Test
  void healthyAccountWithOtherPayments_raisesNothing() throws IOException {
    String paid = run(CHARGE, CARD);
    row("charge", "ch_1", paid, "card");
    row("refund", run(REFUND, paid), paid, "card");
    row("refund", "re_byHand", paid, "card");
    String captured = run(CAPTURE, run(HOLD, CARD));
    row("charge", "ch_2", captured, "card");
    row("partial_capture_reversal", "re_rest", captured, "card");
    run(CANCEL, run(HOLD, CARD));
    run(HOLD, CARD);
    run(CHARGE, "pm_card_chargeDeclined");
    String chargedBack = run(CHARGE, CARD);
    stripe.dispute(chargedBack, "fraudulent");
    row("dispute", "dp_1", chargedBack, "card");
    row("fee", "", "", "");
    IntStream.range(0, 1_000).forEach(i -> row("charge", "ch_x" + i, "pi_checkout" + i, "card"));

    assertThat(check().agrees()).isTrue();
    assertThat(operator.conflicts()).isEmpty();
    assertThat(operator.settlements().foreignOperations()).isEmpty();
    assertThat(lookups)
        .doesNotContain("/v1/payment_intents/" + paid, "/v1/payment_intents/" + captured);
    assertThat(HEADER + AMOUNTS).contains(StripeSettlements.columns());
  }

  @Test
  void amounts_areComparedInTheCurrencyOfTheRequest() throws IOException {
    Function<Object, Amount> amount = payload -> Amount.ofMinorUnits(1999, "usd");
    String converted = run(CHARGE.amount(amount), CARD);
    row("charge", "ch_1", converted, "card", "19.99,usd,18.20,eur");
    String tenfold = run(CHARGE.amount(amount), CARD);
    row("charge", "ch_2", tenfold, "card", "199.90,usd,199.90,usd");
    String disputed = run(CHARGE.amount(amount), CARD);
    stripe.dispute(disputed, "fraudulent");
    row("charge", "ch_3", disputed, "card", "19.99,usd,19.99,usd");
    row("dispute", "dp_1", disputed, "card", "5.00,usd,-5.00,usd");
    row(
        "refund",
        run(REFUND.amount(amount), converted),
        converted,
        "card",
        "-19.99,usd,-18.20,eur");
    String held = run(HOLD.amount(payload -> Amount.ofMinorUnits(5000, "usd")), CARD);
    row("charge", "ch_4", run(CAPTURE.amount(amount), held), "card", "50.00,usd,19.99,usd");

    SettlementResult result = check(HEADER + AMOUNTS + "\n" + String.join("\n", rows));

    assertThat(result.amountDifferences()).map(each -> each.reference()).containsExactly(tenfold);
    assertThat(result.compared()).isEqualTo(5);
    assertThat(result.duplicates()).isEmpty();
    assertThat(operator.conflicts()).hasSize(1);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void debit_hasItsRowBeforeItsOutcome(boolean succeeds) throws IOException {
    pay(DEBIT);
    row("charge", "py_1", "pi_1", BANK);
    assertThat(check().agrees()).isTrue();
    assertJob(CHARGE, WorkState.PENDING, Effect.UNKNOWN);

    rows.clear();
    if (succeeds) {
      deliver(stripe.update("pi_1", "succeeded"));
    } else {
      stripe.decline("pi_1", "insufficient_funds");
      row("charge_failure", "pyr_1", "pi_1", BANK);
    }
    assertThat(check().agrees()).isTrue();
    assertThat(job(CHARGE).effect()).isEqualTo(succeeds ? Effect.YES : Effect.NO);
  }

  @Test
  void refund_hasItsRowBeforeItFails() throws IOException {
    refund(() -> stripe.nextStatus("pending"));
    row("refund", "re_1", "pi_1", "card");
    check();
    assertJob(REFUND, WorkState.PENDING, Effect.UNKNOWN);

    stripe.update("re_1", "failed");
    rows.clear();
    row("refund_failure", "re_1", "pi_1", "card");
    assertThat(check().agrees()).isTrue();
    assertJob(REFUND, WorkState.FAILED, Effect.NO);
  }

  @Test
  void failedRefund_ofAContractWithoutAmounts_hasNoEffect() throws IOException {
    refund(() -> stripe.nextStatus("pending"));
    stripe.update("re_1", "failed");
    row("refund", "re_1", "pi_1", "card", "-19.99,usd,-19.99,usd");

    assertThat(check(HEADER + AMOUNTS + "\n" + String.join("\n", rows)).agrees()).isTrue();
    assertJob(REFUND, WorkState.FAILED, Effect.NO);
  }

  @Test
  void returnedDebit_isReversedWithoutADiscrepancy() throws IOException {
    pay(DEBIT);
    deliver(stripe.update("pi_1", "succeeded"));
    check();
    stripe.dispute("pi_1", "insufficient_funds");
    row("dispute", "dp_1", "pi_1", BANK);
    assertThat(check().agrees()).isTrue();
    assertJob(CHARGE, WorkState.SUCCEEDED, Effect.NO);

    row("charge", "py_1", "pi_1", BANK);
    assertThat(check().agrees()).isTrue();
    assertThat(operator.conflicts()).isEmpty();
  }

  @Test
  void unrecordedReturnOfAnUnknownContract_refusesTheReport_unlikeAChargeback() throws IOException {
    pay(DEBIT);
    deliver(stripe.update("pi_1", "succeeded"));
    String chargedBack = run(CHARGE, CARD);
    stripe.dispute(chargedBack, "fraudulent");
    row("dispute", "dp_1", chargedBack, "card");
    run(HOLD, CARD);
    settlements = StripeSettlements.of(operator, account, definitions.subList(1, 3));
    assertThat(check().agrees()).isTrue();

    stripe.dispute("pi_1", "insufficient_funds");
    row("dispute", "dp_2", "pi_1", BANK);
    assertThatThrownBy(this::check).hasMessageContainingAll("pi_1", "contract charge");

    settlements = StripeSettlements.of(operator, account, definitions);
    check();
    assertThat(job(CHARGE).effect()).isEqualTo(Effect.NO);
  }

  @Test
  void rowsOfAnUnknownContract_areLoggedOnce() throws IOException {
    pay(DEBIT);
    deliver(stripe.update("pi_1", "succeeded"));
    deliver(stripe.dispute("pi_1", "insufficient_funds"));
    row("charge", "py_1", "pi_1", BANK);
    row("dispute", "dp_1", "pi_1", BANK);
    row("charge", "ch_2", run(CAPTURE, run(HOLD, CARD)), "card");
    row("charge", "ch_3", "pi_checkout", "card");
    settlements = StripeSettlements.of(operator, account, definitions.subList(1, 3));

    try (CapturedLog log = CapturedLog.start()) {
      check();

      assertThat(log.text().lines())
          .satisfiesExactly(
              line -> assertThat(line).contains("WARN", "contract charge"),
              line -> assertThat(line).contains("WARN", "contract capture"));
    }
  }

  @Test
  void secondCharge_lostJob_andUnknownPayment_areFound() throws IOException {
    pay(CARD);
    row("charge", "ch_1", "pi_1", "card");
    rows.add(rows.get(0).replace("pi_1", "pi_second"));
    rows.add(
        rows.get(0)
            .replace("pi_1", "pi_lost")
            .replace(job(CHARGE).providerKey().toString(), UUID.randomUUID().toString()));
    String unknown = run(CHARGE, CARD);
    stripe.reset();

    SettlementResult result = check();
    assertThat(result.duplicates().get(0).references()).containsExactly("pi_1", "pi_second");
    assertThat(result.withoutJob())
        .extracting(SettlementLine::reference)
        .containsExactly("pi_lost");
    assertThat(result.missing().get(0).references()).containsExactly(unknown);
  }

  @Test
  void badReport_changesNothing() throws IOException {
    stripe.dropNextResponse();
    pay(CARD);
    row("charge", "ch_1", "pi_1", "card");
    String good = HEADER + "\n" + rows.get(0);
    Map.of(
            "",
            "lacks the columns",
            good.replace("fence_capture_scope", "other"),
            "fence_capture_scope",
            good + "\n2020",
            "not valid CSV",
            good.replace("pi_1", ""),
            "payment_intent_id in line 2",
            good.replace("2020-02-27", "27.02.20"),
            "created_utc in line 2",
            good.replace("2020-02-27", "1960-02-27"),
            "own interval")
        .forEach(
            (text, message) -> assertThatThrownBy(() -> check(text)).hasMessageContaining(message));
    assertThatThrownBy(
            () -> check(good + "\n" + rows.get(0).replace("card", BANK).replace("pi_1", "pi_9")))
        .isInstanceOf(IOException.class);
    assertThat(job(CHARGE).effect()).isEqualTo(Effect.UNKNOWN);

    assertThat(check(good).resolved()).isOne();
  }

  @Test
  void accountPerScope_needsItsScope() throws IOException {
    pay(CARD);
    row("charge", "ch_1", "pi_1", "card");
    rows.add(rows.get(0).replace("default", "other").replace("pi_1", "pi_other"));
    settlements =
        StripeSettlements.of(
            operator, account, List.of(charges(CHARGE, StripeAdapters.perScope(scope -> account))));
    assertThatThrownBy(this::check).hasMessageContaining("inScope");

    settlements = settlements.inScope("default");
    assertThat(check().agrees()).isTrue();
  }

  @Test
  void release_rulesOutLostRetries_onlyOfWhatAReportLists(DataSource database) throws IOException {
    String paid = run(CHARGE, CARD);
    run(CHARGE, "pm_card_chargeDeclined");
    run(HOLD, CARD);
    run(HOLD, "pm_card_chargeDeclined");
    DSL.using(database, SQLDialect.POSTGRES)
        .execute("UPDATE durable.server SET timeline = 0; SELECT durable.check_server()");

    assertThatThrownBy(this::release).hasMessageContaining("DUR144");
    row("charge", "ch_1", paid, "card");
    assertThatThrownBy(() -> operator.settlements().release(check(), AUDIT))
        .hasMessageContaining("DUR100");
    assertThat(release().changed()).isOne();

    assertThat(operator.list(WorkFilter.all().effect(Effect.UNKNOWN), 10))
        .extracting(WorkView::contract)
        .containsExactly(HOLD.name());
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void release_refusesAFileThatEndsEarly_althoughStripeConfirmsWhatItLacks(
      boolean wasChecked, DataSource database) throws IOException {
    row("charge", "ch_1", run(CHARGE, CARD), "card");
    String later = run(CHARGE, CARD);
    run(CHARGE, "pm_card_chargeDeclined");
    DSL.using(database, SQLDialect.POSTGRES)
        .execute("UPDATE durable.server SET timeline = 0; SELECT durable.check_server()");
    if (wasChecked) {
      assertThat(check().agrees()).isTrue();
    }

    assertThatThrownBy(this::release).hasMessageContaining("DUR144");

    row("charge", "ch_2", later, "card");
    assertThat(release().changed()).isOne();
    assertThat(operator.conflicts()).isEmpty();
  }

  @Test
  void pendingDebitWhoseAnswerWasLost_becomesPending() throws IOException {
    stripe.dropNextResponse();
    pay(DEBIT);
    row("charge", "py_1", "pi_1", BANK);

    assertThat(check().agrees()).isTrue();
    assertJob(CHARGE, WorkState.PENDING, Effect.UNKNOWN);
  }

  private CommandResult release() throws IOException {
    Files.writeString(file, HEADER + "\n" + String.join("\n", rows));
    return settlements.release(file, Instant.EPOCH, Instant.now().plusSeconds(30), AUDIT);
  }

  private String run(WorkContract<String, String> contract, String payload) {
    return worker
        .run(contract.request(UUID.randomUUID().toString(), payload))
        .reference()
        .orElseThrow();
  }

  private void row(String category, String source, String payment, String method) {
    Stream<String> metadata =
        METADATA.stream()
            .map(column -> column.split("_", 2))
            .map(parts -> parameter(parts[0].equals("refund") ? source : payment, parts[1]));
    rows.add(
        Stream.concat(
                Stream.of("2020-02-27 02:29:43", "Tea, green", category, source, payment, method),
                metadata)
            .map(field -> field.isEmpty() ? "" : '"' + field + '"')
            .collect(Collectors.joining(",")));
  }

  private void row(String category, String source, String payment, String method, String amounts) {
    row(category, source, payment, method);
    rows.add(rows.remove(rows.size() - 1) + "," + amounts);
  }

  private String parameter(String id, String name) {
    return Stream.concat(stripe.payments().stream(), stripe.refunds().stream())
        .filter(each -> each.id().equals(id))
        .findAny()
        .map(each -> each.params().getOrDefault(name, ""))
        .orElse("");
  }

  private SettlementResult check() throws IOException {
    return check(HEADER + "\n" + String.join("\n", rows));
  }

  private SettlementResult check(String text) throws IOException {
    return settlements.applyReport(
        Files.writeString(file, text), Instant.EPOCH, Instant.parse("9999-01-01T00:00:00Z"), AUDIT);
  }
}
