package dev.handofffence.stripe;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.stripe.param.PaymentIntentCreateParams;
import com.stripe.param.RefundCreateParams;
import dev.handofffence.Effect;
import dev.handofffence.RetryPolicy;
import dev.handofffence.Work;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkDefinition;
import dev.handofffence.WorkQueue;
import dev.handofffence.WorkState;
import dev.handofffence.test.FenceTest;
import dev.handofffence.test.TestWorker;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;

/** A payment job and a refund job on the real SDK, a real database and a {@link FakeStripe}. */
@FenceTest(migrations = {})
abstract class StripeFixture {

  /** The payload is the payment method. */
  static final WorkContract<String, String> CHARGE = StripeAccount.contract("charge", String.class);

  /** The payload is the PaymentIntent. */
  static final WorkContract<String, String> REFUND = StripeAccount.contract("refund", String.class);

  static final String KEY = "order-1";

  /** Keeps a retry or a lookup from becoming due before the test advances the time. */
  static final RetryPolicy SLOW_RETRIES =
      RetryPolicy.maxAttempts(10).backoff(Duration.ofMinutes(20), Duration.ofMinutes(20));

  final FakeStripe stripe = FakeStripe.start();
  final StripeAccount account = StripeAccount.of("sk_test_1").url(stripe.url());
  TestWorker worker;
  WorkQueue queue;
  StripeWebhook webhook;

  @BeforeEach
  void register(TestWorker worker, WorkQueue queue) {
    this.worker = worker;
    this.queue = queue;
    webhook = StripeWebhook.of(queue, FakeStripe.WEBHOOK_SECRET, List.of(CHARGE, REFUND));
    worker.register(
        charges(CHARGE, account),
        WorkDefinition.of(REFUND)
            .alwaysAuthorized()
            .sendWith(account.refund(id -> RefundCreateParams.builder().setPaymentIntent(id))));
  }

  @AfterEach
  void stopStripe() {
    stripe.close();
  }

  static WorkDefinition<String, String> charges(
      WorkContract<String, String> contract, StripeAccount account) {
    return WorkDefinition.of(contract)
        .alwaysAuthorized()
        .sendWith(account.payment(method -> params(method).setCustomer("cus_1")));
  }

  static PaymentIntentCreateParams.Builder params(String method) {
    return PaymentIntentCreateParams.builder()
        .setAmount(1999L)
        .setCurrency("usd")
        .setPaymentMethod(method);
  }

  /** Enqueues a payment and runs exactly one attempt. */
  void pay(String method) {
    queue.enqueueAndCommit(CHARGE.request(KEY, method).retryPolicy(SLOW_RETRIES));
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

  void assertLedger(int requests, int charges) {
    assertThat(stripe.requests()).as("requests").isEqualTo(requests);
    assertThat(stripe.payments()).filteredOn(p -> p.status().equals("succeeded")).hasSize(charges);
  }

  String deliver(FakeStripe.Event event) {
    return webhook.receive(event.body().getBytes(UTF_8), event.signature()).body();
  }
}
