package dev.handofffence.stripe;

import static java.time.ZoneOffset.UTC;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import com.stripe.StripeClient;
import com.stripe.param.RefundCreateParams;
import dev.handofffence.Effect;
import dev.handofffence.Work;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkDefinition;
import dev.handofffence.operator.AuditInfo;
import dev.handofffence.operator.WorkConflict;
import dev.handofffence.operator.WorkFilter;
import dev.handofffence.operator.WorkOperator;
import dev.handofffence.test.FakeStripe;
import dev.handofffence.test.FakeStripe.Created;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import javax.sql.DataSource;
import okhttp3.OkHttpClient;
import okhttp3.Request;
import okhttp3.RequestBody;
import okhttp3.Response;
import okhttp3.ResponseBody;
import okio.Buffer;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/**
 * Follows each step of "Change the account" in docs/integrations/stripe.md, with one report for
 * each day and account. The records of both accounts decide. The fixture has the former one.
 */
@Tag("slow")
class AccountChangeDrillTest extends StripeFixture {

  private static final String CARD = "pm_card_visa";
  private static final String DEBIT = "pm_usBankAccount_success";
  private static final DateTimeFormatter REPORT_TIME =
      DateTimeFormatter.ofPattern("yyyy-MM-dd HH:mm:ss", Locale.ROOT).withZone(UTC);

  @AutoClose private final FakeStripe newStripe = FakeStripe.start();
  private final StripeAccount newAccount =
      StripeAccount.of("acct_new", "sk_test_2").url(newStripe.url()).httpClient(withOtherIds());
  private final List<WorkDefinition<String, String>> newDefinitions =
      List.of(
          charges(CHARGE, newAccount),
          define(
              REFUND, newAccount.refund(id -> RefundCreateParams.builder().setPaymentIntent(id))),
          define(HOLD, newAccount.hold(method -> params(method).setCustomer("cus_1"))),
          define(CAPTURE, newAccount.capture(id -> id)),
          define(CANCEL, newAccount.cancellation(id -> id)));

  private final Books formerBooks = new Books(stripe, "_", account, definitions);
  private final Books newBooks = new Books(newStripe, "_new", newAccount, newDefinitions);

  /** What an operator does at Stripe, without a job. */
  private final StripeClient formerDashboard =
      StripeClient.builder().setApiKey("sk_test_1").setApiBase(stripe.url()).build();

  @TempDir private Path directory;
  private WorkOperator operator;

  @BeforeEach
  void connect(DataSource database) {
    operator = WorkOperator.of(database);
  }

  @Test
  void guide_paysEachOrderOnce_andNoticesAReturnedDebit() throws Throwable {
    run(CHARGE, "refunded-later", CARD);
    run(CHARGE, "returned", DEBIT);
    List.of("captured", "released", "captured-later", "released-later")
        .forEach(key -> run(HOLD, key, CARD));
    endDay(formerBooks);
    stripe.dropNextResponse();
    run(CHARGE, "unanswered", CARD);

    follow(
        Map.of(
            "Capture or release the open holds",
            () -> {
              run(CAPTURE, "captured", reference(HOLD, "captured"));
              run(CANCEL, "released", reference(HOLD, "released"));
            },
            "let all started jobs finish",
            () -> {
              deliver(stripe.update(reference(CHARGE, "returned"), "succeeded"));
              waitHours(1);
              assertThat(operator.list(WorkFilter.all().effect(Effect.UNKNOWN), 1)).isEmpty();
              queue.enqueueAndCommit(CHARGE.request("not-started", CARD));
            },
            "Afterward",
            () -> {
              newDefinitions.forEach(worker::register);
              run(CHARGE, "new-debit", DEBIT);
              run(HOLD, "new-hold", CARD);
            },
            "make refunds in the former account",
            () -> {
              String payment = reference(CHARGE, "refunded-later");
              assertIsMissing(run(REFUND, "refunded-later", payment));
              var refund = RefundCreateParams.builder().setPaymentIntent(payment).build();
              formerDashboard.v1().refunds().create(refund);
            },
            "Capture or release a missed hold there too",
            () -> {
              String wanted = reference(HOLD, "captured-later");
              String unwanted = reference(HOLD, "released-later");
              assertIsMissing(run(CAPTURE, "captured-later", wanted));
              assertIsMissing(run(CANCEL, "released-later", unwanted));
              formerDashboard.v1().paymentIntents().capture(wanted);
              formerDashboard.v1().paymentIntents().cancel(unwanted);
            },
            "Check it after the new account's, with definitions for the former account",
            () -> {
              endDay(newBooks, formerBooks);
              newStripe.update(newBooks.payment(CHARGE, "new-debit").id(), "succeeded");
              run(CAPTURE, "new-hold", reference(HOLD, "new-hold"));
              endDay(newBooks, formerBooks);
              assertThat(job(CHARGE, "returned").effect()).isEqualTo(Effect.YES);
              formerBooks.takeBack(formerBooks.payment(CHARGE, "returned"));
              endDay(newBooks, formerBooks);
            }));

    assertThat(formerBooks.statuses())
        .containsExactlyInAnyOrder(
            "refunded-later succeeded",
            "returned succeeded",
            "unanswered succeeded",
            "captured succeeded",
            "captured-later succeeded",
            "released canceled",
            "released-later canceled");
    assertThat(stripe.refunds())
        .extracting(refund -> refund.params().get("payment_intent"))
        .containsExactly(reference(CHARGE, "refunded-later"));
    assertThat(newBooks.statuses())
        .containsExactlyInAnyOrder(
            "not-started succeeded", "new-debit succeeded", "new-hold succeeded");
    assertThat(newStripe.refunds()).isEmpty();
    assertThat(worker.enqueued(CHARGE))
        .extracting(job -> job.key() + " " + job.effect())
        .containsExactly(
            "refunded-later YES",
            "returned NO",
            "unanswered YES",
            "not-started YES",
            "new-debit YES");
  }

  /** Performs each action where the section has its phrase. */
  private static void follow(Map<String, Executable> actions) throws Throwable {
    String heading = "# Change the account\n";
    String page = Files.readString(Path.of("../../docs/integrations/stripe.md"));
    assertThat(page).contains(heading);
    String section = page.split(heading, 2)[1].split("\n#", 2)[0].replaceAll("\\s+", " ");
    assertThat(section).contains(actions.keySet());
    for (String phrase :
        actions.keySet().stream().sorted(Comparator.comparingInt(section::indexOf)).toList()) {
      actions.get(phrase).execute();
    }
  }

  private Work<String, String> run(WorkContract<String, String> type, String key, String payload) {
    return worker.run(type.request(key, payload).retryPolicy(SLOW_RETRIES));
  }

  private Work<String, String> job(WorkContract<String, String> type, String key) {
    return queue.find(type, key).orElseThrow();
  }

  private String reference(WorkContract<String, String> type, String key) {
    return job(type, key).reference().orElseThrow();
  }

  private static void assertIsMissing(Work<String, String> job) {
    assertThat(job.effect()).isEqualTo(Effect.NO);
    assertThat(job.code()).contains("resource_missing");
  }

  /** Checks the reports at midnight, in the given order, and waits until the next noon. */
  private void endDay(Books... accounts) throws IOException {
    waitHours(12);
    for (Books books : accounts) {
      books.checkDailyReport();
    }
    assertThat(operator.conflicts()).extracting(WorkConflict::kind).isEmpty();
    waitHours(12);
  }

  /** The records of one account. Each row is in only one daily report. */
  private final class Books {
    private final FakeStripe fake;
    private final String idInfix;
    private final StripeAccount owner;
    private final List<WorkDefinition<String, String>> jobs;
    private final Set<String> reported = new HashSet<>();
    private final List<String> rows = new ArrayList<>();

    Books(
        FakeStripe fake,
        String idInfix,
        StripeAccount owner,
        List<WorkDefinition<String, String>> jobs) {
      this.fake = fake;
      this.idInfix = idInfix;
      this.owner = owner;
      this.jobs = jobs;
    }

    Created payment(WorkContract<String, String> type, String key) {
      String providerKey = job(type, key).providerKey().toString();
      return fake.payments().stream()
          .filter(each -> providerKey.equals(providerKeyOf(each)))
          .findAny()
          .orElseThrow();
    }

    /** Returns the key of each payment's job, with the payment's status. */
    List<String> statuses() {
      Map<String, String> keys = new HashMap<>();
      operator
          .list(WorkFilter.all(), 100)
          .forEach(job -> keys.put(job.providerKey().toString(), job.key()));
      return fake.payments().stream()
          .map(each -> keys.get(providerKeyOf(each)) + " " + each.status())
          .toList();
    }

    void takeBack(Created debit) {
      fake.dispute(debit.id(), "insufficient_funds");
      addRow("dispute", debit);
    }

    void checkDailyReport() throws IOException {
      for (Created payment : fake.payments()) {
        if (payment.status().matches("succeeded|processing") && reported.add(payment.id())) {
          addRow("charge", payment);
        }
      }
      for (Created refund : fake.refunds()) {
        if (reported.add(refund.id())) {
          addRow("refund", refund);
        }
      }
      rows.addFirst(String.join(",", StripeSettlements.columns()));
      Path file = Files.write(directory.resolve("report.csv"), rows);
      rows.clear();
      Instant to = Instant.now().plus(Duration.ofMinutes(1));
      StripeSettlements.of(operator, owner, jobs)
          .applyReport(file, to.minus(Duration.ofDays(1)), to, AuditInfo.reason("daily report"));
    }

    private void addRow(String category, Created operation) {
      Map<String, String> row = new HashMap<>();
      String prefix = category.equals("refund") ? "refund_" : "payment_";
      operation.params().forEach((name, value) -> row.put(prefix + name, value));
      String payment = operation.params().getOrDefault("payment_intent", operation.id());
      boolean isDebit = DEBIT.equals(operation.params().get("payment_method"));
      row.put("created_utc", REPORT_TIME.format(Instant.now()));
      row.put("reporting_category", category);
      row.put("source_id", operation.id().replace("_", idInfix));
      row.put("payment_intent_id", payment.replace("_", idInfix));
      row.put("payment_method_type", isDebit ? "us_bank_account" : "card");
      rows.add(
          StripeSettlements.columns().stream()
              .map(column -> row.getOrDefault(column, ""))
              .collect(joining(",")));
    }

    private static String providerKeyOf(Created payment) {
      return payment.params().getOrDefault("metadata[fence_provider_key]", "");
    }
  }

  /**
   * All fakes have the same IDs, but two of Stripe's accounts have none in common. This client
   * calls the fake's {@code pi_1} {@code pi_new1}, and the other way round.
   */
  private static OkHttpClient withOtherIds() {
    return new OkHttpClient.Builder()
        .addInterceptor(chain -> {
          Request original = chain.request();
          Request.Builder request = original.newBuilder().url(swapIds(original.url().toString()));
          RequestBody form = original.body();
          if (form != null) {
            var text = new Buffer();
            form.writeTo(text);
            request.post(RequestBody.create(swapIds(text.readUtf8()), form.contentType()));
          }
          Response response = chain.proceed(request.build());
          String body = swapIds(response.body().string()).replace(FakeStripe.ACCOUNT, "acct_new");
          return response.newBuilder().body(ResponseBody.create(body, null)).build();
        })
        .build();
  }

  private static String swapIds(String text) {
    return text.replaceAll("\\b(pi|re)_(?=\\d|new)", "$1_new").replace("_newnew", "_");
  }
}
