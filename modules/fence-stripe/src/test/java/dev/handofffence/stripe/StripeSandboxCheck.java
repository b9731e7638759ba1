package dev.handofffence.stripe;

import static dev.handofffence.Effect.NO;
import static dev.handofffence.Effect.UNKNOWN;
import static dev.handofffence.Effect.YES;
import static dev.handofffence.WorkState.FAILED;
import static dev.handofffence.WorkState.PENDING;
import static dev.handofffence.WorkState.READY;
import static dev.handofffence.WorkState.SUCCEEDED;
import static dev.handofffence.WorkState.SUSPENDED;
import static dev.handofffence.stripe.StripeFixture.CANCEL;
import static dev.handofffence.stripe.StripeFixture.CAPTURE;
import static dev.handofffence.stripe.StripeFixture.CHARGE;
import static dev.handofffence.stripe.StripeFixture.HOLD;
import static dev.handofffence.stripe.StripeFixture.REFUND;
import static dev.handofffence.stripe.StripeFixture.SLOW_RETRIES;
import static dev.handofffence.stripe.StripeFixture.define;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonElement;
import com.google.gson.JsonParser;
import com.stripe.exception.StripeException;
import com.stripe.model.Charge;
import com.stripe.model.Refund;
import com.stripe.net.Webhook;
import com.stripe.param.ChargeListParams;
import com.stripe.param.CustomerCreateParams;
import com.stripe.param.EventListParams;
import com.stripe.param.PaymentIntentCreateParams;
import com.stripe.param.PaymentMethodAttachParams;
import com.stripe.param.RefundCreateParams;
import com.stripe.param.RefundListParams;
import com.stripe.param.SetupIntentCreateParams;
import com.stripe.service.V1Services;
import dev.handofffence.Effect;
import dev.handofffence.Work;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkDefinition;
import dev.handofffence.WorkQueue;
import dev.handofffence.WorkState;
import dev.handofffence.test.FenceTest;
import dev.handofffence.test.TestWorker;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import okhttp3.Interceptor;
import okhttp3.OkHttpClient;
import okhttp3.Response;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Runs the module against a Stripe sandbox, and compares each job with Stripe's records. The
 * payment methods are those of https://docs.stripe.com/testing. This class runs only if {@code
 * -Dtest} names it; see "Testing on Stripe" in docs/internals/checks.md.
 */
@FenceTest(migrations = {})
class StripeSandboxCheck {

  private static final WorkContract<String, String> DEBIT =
      StripeAccount.contract("debit", String.class);
  private static final String SECRET = "whsec_" + UUID.randomUUID();
  private static final Duration EVENT_TIMEOUT = Duration.ofMinutes(5);

  private static Sandbox sandbox;

  private final AtomicBoolean losesRequest = new AtomicBoolean();
  private final AtomicBoolean losesResponse = new AtomicBoolean();
  private final List<String> exchanges = new CopyOnWriteArrayList<>();
  private final List<CustomerAction> actions = new CopyOnWriteArrayList<>();
  private V1Services stripe;
  private TestWorker worker;
  private WorkQueue queue;
  private StripeWebhook webhook;

  /** Each test has its own customer, whose ID is also the key of its jobs. */
  private String customer;

  @BeforeAll
  static void connect() {
    sandbox = Sandbox.connect(System.getenv());
  }

  @BeforeEach
  void register(TestWorker worker, WorkQueue queue) throws StripeException {
    this.worker = worker;
    this.queue = queue;
    stripe = sandbox.client().v1();
    var newCustomer = CustomerCreateParams.builder().setDescription("Handoff Fence sandbox check");
    customer = stripe.customers().create(newCustomer.build()).getId();
    StripeAccount account =
        sandbox
            .account()
            .onCustomerAction(actions::add)
            .httpClient(new OkHttpClient.Builder().addInterceptor(this::exchange).build());
    List<WorkDefinition<String, String>> definitions =
        List.of(
            define(CHARGE, account.payment(this::params)),
            define(
                DEBIT,
                account.payment(id ->
                    params(id)
                        .addAllowedPaymentMethodType(
                            PaymentIntentCreateParams.AllowedPaymentMethodType.US_BANK_ACCOUNT))),
            define(REFUND, account.refund(id -> RefundCreateParams.builder().setPaymentIntent(id))),
            define(HOLD, account.hold(this::params)),
            define(CAPTURE, account.capture(id -> id)),
            define(CANCEL, account.cancellation(id -> id)));
    definitions.forEach(worker::register);
    webhook = StripeWebhook.of(queue, account, SECRET, definitions);
  }

  @Test
  void payment_chargesOnce() throws Exception {
    attempt(CHARGE, save("pm_card_visa"));
    assertChargedOnce(CHARGE);
  }

  @Test
  void decline_failsWithItsDeclineCode() throws Exception {
    attempt(CHARGE, save("pm_card_chargeCustomerFail"));
    assertJob(CHARGE, FAILED, NO);
    assertThat(collected()).isEmpty();
    assertThat(job(CHARGE).code()).contains("generic_decline");
  }

  @Test
  void invalidRequest_failsWithoutEffect() throws Exception {
    attempt(CHARGE, "pm_missing");
    assertJob(CHARGE, FAILED, NO);
    assertThat(collected()).isEmpty();
  }

  @Test
  void paymentThatNeedsAuthentication_isPendingUntilItIsCanceled() throws Exception {
    attempt(CHARGE, save("pm_card_authenticationRequired"));
    worker.advance(Duration.ofHours(25));
    assertJob(CHARGE, PENDING, UNKNOWN);
    assertThat(actions).extracting(CustomerAction::paymentIntent).contains(reference(CHARGE));
    attempt(CANCEL, reference(CHARGE));
    worker.advance(Duration.ofHours(25));
    assertJob(CHARGE, FAILED, NO);
    assertThat(collected()).isEmpty();
  }

  @Test
  void hold_isCaptured() throws Exception {
    attempt(HOLD, save("pm_card_visa"));
    assertJob(HOLD, SUCCEEDED, YES);
    assertThat(collected()).isEmpty();
    attempt(CAPTURE, reference(HOLD));
    assertChargedOnce(CAPTURE);
  }

  @Test
  void hold_isReleased() throws Exception {
    attempt(HOLD, save("pm_card_visa"));
    attempt(CANCEL, reference(HOLD));
    assertJob(CANCEL, SUCCEEDED, YES);
    assertThat(stripe.paymentIntents().retrieve(reference(HOLD)).getStatus()).isEqualTo("canceled");
    assertThat(collected()).isEmpty();
  }

  @Test
  void refund_isMadeOnce() throws Exception {
    attempt(CHARGE, save("pm_card_visa"));
    attempt(REFUND, reference(CHARGE));
    assertRefundedOnce();
  }

  @Test
  void unansweredPayment_isRetriedWithoutASecondCharge() throws Exception {
    attemptAndLoseResponse(CHARGE, save("pm_card_visa"));
    worker.advance(Duration.ofHours(1));
    assertChargedOnce(CHARGE);
  }

  @Test
  void unansweredPayment_isFoundByALookup() throws Exception {
    attemptAndLoseResponse(CHARGE, save("pm_card_visa"));
    lookUpInsteadOfRetrying(CHARGE);
    assertChargedOnce(CHARGE);
  }

  @Test
  void unansweredPayment_isFinishedByItsEvent() throws Exception {
    attemptAndLoseResponse(CHARGE, save("pm_card_visa"));
    deliver("payment_intent.succeeded", customer);
    assertChargedOnce(CHARGE);
  }

  @Test
  void unansweredRefund_isFoundByALookup() throws Exception {
    attempt(CHARGE, save("pm_card_visa"));
    attemptAndLoseResponse(REFUND, reference(CHARGE));
    lookUpInsteadOfRetrying(REFUND);
    assertRefundedOnce();
  }

  @Test
  void paymentThatNeverArrived_isNotFound() throws Exception {
    losesRequest.set(true);
    attempt(CHARGE, save("pm_card_visa"));
    lookUpInsteadOfRetrying(CHARGE);
    assertJob(CHARGE, SUSPENDED, UNKNOWN);
    assertThat(job(CHARGE).code()).as("after %s", exchanges).contains("not_found");
    assertThat(collected()).isEmpty();
  }

  @Test
  void refundThatFailsLater_isReversed() throws Exception {
    attempt(CHARGE, save("pm_card_refundFail"));
    attempt(REFUND, reference(CHARGE));
    assertJob(REFUND, SUCCEEDED, YES);
    deliver("refund.failed", reference(REFUND));
    assertJob(REFUND, SUCCEEDED, NO);
  }

  @Test
  void returnedDebit_isReversed() throws Exception {
    attempt(DEBIT, saveDisputedAccount());
    assertJob(DEBIT, PENDING, UNKNOWN);
    deliver("payment_intent.succeeded", reference(DEBIT));
    assertChargedOnce(DEBIT);
    deliver("charge.dispute.created", reference(DEBIT));
    assertJob(DEBIT, SUCCEEDED, NO);
  }

  /** Stripe documents that a dispute revokes the mandate, and this test account causes one. */
  @Test
  void debitAfterAReturn_failsWithoutEffect() throws Exception {
    String method = saveDisputedAccount();
    attempt(DEBIT, method);
    awaitEvent("charge.dispute.closed", reference(DEBIT));

    Work<String, String> next = worker.run(DEBIT.request(customer + "-next", method));

    assertThat(next)
        .as("after %s", exchanges)
        .extracting(Work::state, Work::effect)
        .containsExactly(FAILED, NO);
    assertThat(stripe.paymentIntents().retrieve(next.reference().orElseThrow()).getStatus())
        .isEqualTo("requires_confirmation");
  }

  private String saveDisputedAccount() throws StripeException {
    var mandate =
        SetupIntentCreateParams.builder()
            .setCustomer(customer)
            .setPaymentMethod("pm_usBankAccount_dispute")
            .addAllowedPaymentMethodType(
                SetupIntentCreateParams.AllowedPaymentMethodType.US_BANK_ACCOUNT)
            .putExtraParam("mandate_data", Map.of("customer_acceptance", Map.of("type", "offline")))
            .setConfirm(true);
    return stripe.setupIntents().create(mandate.build()).getPaymentMethod();
  }

  private PaymentIntentCreateParams.Builder params(String method) {
    return StripeFixture.params(method).setCustomer(customer);
  }

  /** Attaches a test card to the customer, and returns the ID of the saved payment method. */
  private String save(String card) throws StripeException {
    var params = PaymentMethodAttachParams.builder().setCustomer(customer).build();
    return stripe.paymentMethods().attach(card, params).getId();
  }

  private Response exchange(Interceptor.Chain chain) throws IOException {
    String method = chain.request().method();
    if (method.equals("POST") && losesRequest.getAndSet(false)) {
      throw new IOException("the test has dropped the request");
    }
    Response response = chain.proceed(chain.request());
    exchanges.add(method + " " + chain.request().url().encodedPath() + " " + response.code());
    if (method.equals("POST") && losesResponse.getAndSet(false)) {
      response.close();
      throw new IOException("the test has dropped the response");
    }
    return response;
  }

  private void attempt(WorkContract<String, String> contract, String payload) {
    worker.run(contract.request(customer, payload).retryPolicy(SLOW_RETRIES));
  }

  private void attemptAndLoseResponse(WorkContract<String, String> contract, String payload) {
    losesResponse.set(true);
    attempt(contract, payload);
    assertJob(contract, READY, UNKNOWN);
  }

  private void lookUpInsteadOfRetrying(WorkContract<String, String> contract) {
    queue.cancel(contract, customer);
    worker.advance(Duration.ofHours(2));
  }

  /** Stripe cannot reach this machine, so the test fetches the event and signs it itself. */
  private void deliver(String type, String id) throws Exception {
    String body = awaitEvent(type, id);
    long now = Instant.now().getEpochSecond();
    String signature =
        "t=" + now + ",v1=" + Webhook.Util.computeHmacSha256(SECRET, now + "." + body);
    var response = webhook.receive(new ByteArrayInputStream(body.getBytes(UTF_8)), signature);
    exchanges.add(type + " " + response.body());
    assertThat(response.status()).isEqualTo(200);
  }

  private String awaitEvent(String type, String id) throws StripeException, InterruptedException {
    var params = EventListParams.builder().setType(type).setLimit(100L).build();
    Instant end = Instant.now().plus(EVENT_TIMEOUT);
    while (Instant.now().isBefore(end)) {
      String page = stripe.events().list(params).getLastResponse().body();
      for (JsonElement event :
          JsonParser.parseString(page).getAsJsonObject().getAsJsonArray("data")) {
        if (event.toString().contains('"' + id + '"')) {
          return event.toString();
        }
      }
      Thread.sleep(2000);
    }
    throw new AssertionError("No event %s named %s within %s".formatted(type, id, EVENT_TIMEOUT));
  }

  private Work<String, String> job(WorkContract<String, String> contract) {
    return queue.find(contract, customer).orElseThrow();
  }

  private String reference(WorkContract<String, String> contract) {
    return job(contract)
        .reference()
        .orElseThrow(() -> new AssertionError("No reference after " + exchanges));
  }

  /** Returns the PaymentIntent of each charge that has taken money from the customer. */
  private List<String> collected() throws StripeException {
    var params = ChargeListParams.builder().setCustomer(customer).build();
    return stripe.charges().list(params).getData().stream()
        .filter(charge -> charge.getStatus().equals("succeeded") && charge.getCaptured())
        .map(Charge::getPaymentIntent)
        .toList();
  }

  private void assertJob(WorkContract<String, String> contract, WorkState state, Effect effect) {
    Work<String, String> job = job(contract);
    assertThat(job)
        .as(
            "%s of %s, with the code %s, after %s",
            contract.name(), customer, job.code(), exchanges)
        .extracting(Work::state, Work::effect)
        .containsExactly(state, effect);
  }

  private void assertChargedOnce(WorkContract<String, String> contract) throws StripeException {
    assertJob(contract, SUCCEEDED, YES);
    assertThat(collected()).containsExactly(reference(contract));
  }

  private void assertRefundedOnce() throws StripeException {
    assertJob(REFUND, SUCCEEDED, YES);
    var params = RefundListParams.builder().setPaymentIntent(reference(CHARGE)).build();
    assertThat(stripe.refunds().list(params).getData())
        .extracting(Refund::getId)
        .containsExactly(reference(REFUND));
  }
}
