package dev.handofffence.stripe;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.contentOf;

import com.stripe.param.RefundCreateParams;
import dev.handofffence.Effect;
import dev.handofffence.Work;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkDefinition;
import dev.handofffence.operator.AuditInfo;
import dev.handofffence.operator.WorkConflict;
import dev.handofffence.operator.WorkOperator;
import dev.handofffence.test.FakeStripe;
import dev.handofffence.test.FakeStripe.Created;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import javax.sql.DataSource;
import okhttp3.OkHttpClient;
import okhttp3.Response;
import okhttp3.ResponseBody;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Follows "Change the account" in docs/integrations/stripe.md. The fixture has the former one. */
@Tag("slow")
class AccountChangeTest extends StripeFixture {

  private static final String CARD = "pm_card_visa";
  private static final String DEBIT = "pm_usBankAccount_success";

  @AutoClose private final FakeStripe newStripe = FakeStripe.start();
  private final StripeAccount newAccount =
      StripeAccount.of("acct_new", "sk_test_2").url(newStripe.url()).httpClient(withOtherIds());
  private final List<WorkDefinition<String, String>> newDefinitions =
      List.of(
          charges(CHARGE, newAccount),
          define(
              REFUND, newAccount.refund(id -> RefundCreateParams.builder().setPaymentIntent(id))));

  @TempDir private Path directory;
  private WorkOperator operator;

  @BeforeEach
  void useTheFormerAccountAndThenChangeIt(DataSource database) throws IOException {
    operator = WorkOperator.of(database);
    run(CHARGE, "paid", CARD); // pi_1
    run(CHARGE, "returned", DEBIT); // pi_2
    deliver(stripe.update("pi_2", "succeeded"));
    run(CHARGE, "pending", DEBIT); // pi_3
    run(CHARGE, "refunded", CARD); // pi_4
    run(REFUND, "refunded", "pi_4");
    check(account, definitions, row("charge", stripe.payments().get(0), "pi_1"));
    stripe.dropNextResponse();
    run(CHARGE, "unanswered", CARD); // pi_5

    newDefinitions.forEach(worker::register);
    webhook = StripeWebhook.of(queue, newAccount, newStripe.webhookSecret(), newDefinitions);
    run(CHARGE, "new", CARD);
    waitHours(1);
  }

  @Test
  void guide_bringsEveryJobInLineWithTheFormerAccount() throws IOException {
    assertThat(contentOf(new File("../../docs/integrations/stripe.md")))
        .containsIgnoringWhitespaces("after the new account's, with definitions for the former");
    Stream.of(
            stripe.dispute("pi_2", "insufficient_funds"),
            stripe.update("pi_3", "succeeded"),
            stripe.update("re_1", "failed"))
        .forEach(
            event -> assertThat(receive(event.body(), event.signature()).status()).isEqualTo(400));
    assertThatThrownBy(() -> checkTheFormerReport(newDefinitions)).hasMessageContaining("DUR100");

    check(newAccount, newDefinitions, row("charge", newStripe.payments().get(0), "pi_new1"));
    checkTheFormerReport(definitions);

    assertThat(worker.enqueued(CHARGE))
        .extracting(job -> job.key() + " " + job.effect())
        .containsExactly(
            "paid YES", "returned NO", "pending YES", "refunded YES", "unanswered YES", "new YES");
    assertThat(worker.enqueued(REFUND)).extracting(Work::effect).containsExactly(Effect.NO);
    assertThat(newStripe.payments()).hasSize(1);
    assertThat(operator.conflicts()).isEmpty();
  }

  @Test
  void formerReportBeforeTheNewOne_missesTheNewPayments() throws IOException {
    checkTheFormerReport(definitions);

    assertThat(operator.conflicts())
        .extracting(WorkConflict::kind)
        .containsExactly(WorkConflict.Kind.MISSING_EFFECT);
  }

  @Test
  void refundOfAFormerPayment_fails() {
    assertThat(run(REFUND, "paid", "pi_4").effect()).isEqualTo(Effect.NO);
  }

  /** The fixture's definitions for holds still use the former account. */
  @Test
  void hold_canBeCapturedOnlyBeforeTheChange() {
    run(HOLD, "captured", CARD); // pi_6
    run(HOLD, "missed", CARD); // pi_7
    assertThat(run(CAPTURE, "captured", "pi_6").effect()).isEqualTo(Effect.YES);

    worker.register(define(CAPTURE, newAccount.capture(id -> id)));
    worker.register(define(CANCEL, newAccount.cancellation(id -> id)));

    assertThat(List.of(run(CAPTURE, "missed", "pi_7"), run(CANCEL, "missed", "pi_7")))
        .extracting(job -> job.effect() + " " + job.code().orElseThrow())
        .containsOnly("NO resource_missing");
  }

  private Work<String, String> run(WorkContract<String, String> type, String key, String payload) {
    return worker.run(type.request(key, payload).retryPolicy(SLOW_RETRIES));
  }

  private void checkTheFormerReport(List<WorkDefinition<String, String>> jobs) throws IOException {
    List<Created> payments = stripe.payments();
    check(
        account,
        jobs,
        row("dispute", payments.get(1), "pi_2"),
        row("charge", payments.get(2), "pi_3"),
        row("charge", payments.get(4), "pi_5"),
        row("refund_failure", stripe.refunds().get(0), "re_1"));
  }

  private void check(StripeAccount owner, List<WorkDefinition<String, String>> jobs, String... rows)
      throws IOException {
    String text = String.join(",", StripeSettlements.columns()) + "\n" + String.join("\n", rows);
    StripeSettlements.of(operator, owner, jobs)
        .applyReport(
            Files.writeString(directory.resolve("report.csv"), text),
            Instant.EPOCH,
            Instant.parse("9999-01-01T00:00:00Z"),
            AuditInfo.reason("daily report"));
  }

  private static String row(String category, Created operation, String id) {
    Map<String, String> row = new HashMap<>();
    String prefix = category.startsWith("refund") ? "refund_" : "payment_";
    operation.params().forEach((name, value) -> row.put(prefix + name, value));
    boolean isDebit = DEBIT.equals(operation.params().get("payment_method"));
    row.put("created_utc", "2020-02-27 02:29:43");
    row.put("reporting_category", category);
    row.put("source_id", id);
    row.put("payment_intent_id", operation.params().getOrDefault("payment_intent", id));
    row.put("payment_method_type", isDebit ? "us_bank_account" : "card");
    return StripeSettlements.columns().stream()
        .map(column -> row.getOrDefault(column, ""))
        .collect(joining(","));
  }

  /** All fakes have the same IDs, but two of Stripe's accounts have none in common. */
  private static OkHttpClient withOtherIds() {
    return new OkHttpClient.Builder()
        .addInterceptor(chain -> {
          Response response = chain.proceed(chain.request());
          String body =
              response
                  .body()
                  .string()
                  .replace(FakeStripe.ACCOUNT, "acct_new")
                  .replace("pi_1", "pi_new1");
          return response.newBuilder().body(ResponseBody.create(body, null)).build();
        })
        .build();
  }
}
