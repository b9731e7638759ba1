package dev.handofffence.stripe;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.stripe.param.PaymentIntentCreateParams;
import com.stripe.param.RefundCreateParams;
import dev.handofffence.Effect;
import dev.handofffence.Evidence;
import dev.handofffence.ProviderAdapter;
import dev.handofffence.RetryPolicy;
import dev.handofffence.Work;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkDefinition;
import dev.handofffence.WorkQueue;
import dev.handofffence.WorkState;
import dev.handofffence.operator.AuditInfo;
import dev.handofffence.operator.WorkFilter;
import dev.handofffence.operator.WorkOperator;
import dev.handofffence.test.FakeStripe;
import dev.handofffence.test.FenceTest;
import dev.handofffence.test.TestWorker;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.UnaryOperator;
import javax.sql.DataSource;
import okhttp3.OkHttpClient;
import okhttp3.Response;
import okhttp3.ResponseBody;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;

/** A job of each kind on the real SDK, a real database and a {@link FakeStripe}. */
@FenceTest(migrations = {})
abstract class StripeFixture {

  /** The payload is the payment method. */
  static final WorkContract<String, String> CHARGE = StripeAccount.contract("charge", String.class);

  /** The payload is the PaymentIntent. */
  static final WorkContract<String, String> REFUND = StripeAccount.contract("refund", String.class);

  /** The payload is the payment method. */
  static final WorkContract<String, String> HOLD = StripeAccount.contract("hold", String.class);

  static final WorkContract<String, String> CAPTURE =
      StripeAccount.contract("capture", String.class);
  static final WorkContract<String, String> CANCEL = StripeAccount.contract("cancel", String.class);

  static final String KEY = "order-1";

  /** Keeps a retry or a lookup from becoming due before the test advances the time. */
  static final RetryPolicy SLOW_RETRIES =
      RetryPolicy.maxAttempts(10).backoff(Duration.ofMinutes(20), Duration.ofMinutes(20));

  final FakeStripe stripe = FakeStripe.start();

  /** The paths of all GET requests. */
  final List<String> lookups = new CopyOnWriteArrayList<>();

  /** GET requests for these paths fail. */
  final List<String> brokenPaths = new CopyOnWriteArrayList<>();

  /** Changes the body of each response. */
  volatile UnaryOperator<String> rewrite = body -> body;

  final List<CustomerAction> actions = new CopyOnWriteArrayList<>();
  final StripeAccount account =
      StripeAccount.of(FakeStripe.ACCOUNT, "sk_test_1")
          .url(stripe.url())
          .onCustomerAction(actions::add)
          .httpClient(watchingClient());

  final List<WorkDefinition<String, String>> definitions =
      List.of(
          charges(CHARGE, account),
          define(REFUND, account.refund(id -> RefundCreateParams.builder().setPaymentIntent(id))),
          define(HOLD, account.hold(method -> params(method).setCustomer("cus_1"))),
          define(CAPTURE, account.capture(id -> id)),
          define(CANCEL, account.cancellation(id -> id)));
  TestWorker worker;
  WorkQueue queue;
  StripeWebhook webhook;

  @BeforeEach
  void register(TestWorker worker, WorkQueue queue) {
    this.worker = worker;
    this.queue = queue;
    webhook = StripeWebhook.of(queue, account, stripe.webhookSecret(), definitions);
    definitions.forEach(worker::register);
  }

  private OkHttpClient watchingClient() {
    return new OkHttpClient.Builder()
        .addInterceptor(chain -> {
          String path = chain.request().url().encodedPath();
          if (chain.request().method().equals("GET")) {
            lookups.add(path);
            if (brokenPaths.contains(path)) {
              throw new IOException("unavailable");
            }
          }
          Response response = chain.proceed(chain.request());
          String body = rewrite.apply(response.body().string());
          return response.newBuilder().body(ResponseBody.create(body, null)).build();
        })
        .build();
  }

  @AfterEach
  void stopStripe() {
    stripe.close();
  }

  static WorkDefinition<String, String> charges(
      WorkContract<String, String> contract, StripeAdapters account) {
    return define(contract, account.payment(method -> params(method).setCustomer("cus_1")));
  }

  static WorkDefinition<String, String> define(
      WorkContract<String, String> contract, ProviderAdapter<String, String> adapter) {
    return WorkDefinition.of(contract).alwaysAuthorized().sendWith(adapter);
  }

  static PaymentIntentCreateParams.Builder params(String method) {
    return PaymentIntentCreateParams.builder()
        .setAmount(1999L)
        .setCurrency("usd")
        .setPaymentMethod(method);
  }

  /** Enqueues a payment and runs exactly one attempt. */
  void pay(String method) {
    attempt(CHARGE, method);
  }

  void attempt(WorkContract<String, String> contract, String payload) {
    queue.enqueueAndCommit(contract.request(KEY, payload).retryPolicy(SLOW_RETRIES));
    worker.runDue();
  }

  /** Pays, then enqueues the refund and runs exactly one attempt after the given preparation. */
  void refund(Runnable preparation) {
    pay("pm_card_visa");
    preparation.run();
    queue.enqueueAndCommit(REFUND.request(KEY, "pi_1").retryPolicy(SLOW_RETRIES));
    worker.runDue();
  }

  void waitHours(int hours) {
    worker.advance(Duration.ofHours(hours));
  }

  Work<String, String> job(WorkContract<String, String> contract) {
    return queue.find(contract, KEY).orElseThrow();
  }

  void assertJob(WorkContract<String, String> contract, WorkState state, Effect effect) {
    assertThat(job(contract)).extracting(Work::state, Work::effect).containsExactly(state, effect);
  }

  /** Resolves a job that the lookups have not found as ruled out. */
  void ruleOut(WorkContract<String, String> contract, DataSource database) {
    assertThat(job(contract).code()).contains("not_found");
    WorkOperator.of(database)
        .resolve(
            WorkFilter.byId(job(contract).workId()),
            Evidence.ruledOut(),
            AuditInfo.reason("asked Stripe"));
    worker.runDue();
  }

  void assertLedger(int requests, int charges) {
    assertThat(stripe.requests()).as("requests").isEqualTo(requests);
    assertThat(stripe.payments()).filteredOn(p -> p.status().equals("succeeded")).hasSize(charges);
  }

  String deliver(FakeStripe.Event event) {
    return receive(event.body(), event.signature()).body();
  }

  StripeWebhook.Response receive(String body, @Nullable String signature) {
    try {
      return webhook.receive(new ByteArrayInputStream(body.getBytes(UTF_8)), signature);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
