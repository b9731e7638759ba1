package shop;

import static org.assertj.core.api.Assertions.assertThat;

import com.stripe.StripeClient;
import com.stripe.exception.ApiConnectionException;
import com.stripe.model.PaymentIntent;
import dev.handofffence.Effect;
import dev.handofffence.Evidence;
import dev.handofffence.Work;
import dev.handofffence.WorkQueue;
import dev.handofffence.WorkState;
import dev.handofffence.operator.AuditInfo;
import dev.handofffence.operator.WorkFilter;
import dev.handofffence.operator.WorkOperator;
import dev.handofffence.test.FakeProvider;
import dev.handofffence.test.FenceTest;
import dev.handofffence.test.TestWorker;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.UUID;
import javax.sql.DataSource;
import org.jooq.DSLContext;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.mail.MailSendException;
import org.springframework.mail.javamail.JavaMailSenderImpl;

/** Runs the application with the real Stripe SDK, a fake Stripe server and a test worker. */
@Tag("slow")
@FenceTest
class ShopTest {

  private static FakeStripe stripe;
  private static ConfigurableApplicationContext app;
  private static ShopClient client;
  private static Orders orders;

  private final FakeProvider<String> smtp = FakeProvider.unkeyed(() -> "250");
  private TestWorker worker;
  private UUID order = UUID.randomUUID();

  @BeforeAll
  static void start(DataSource database) throws IOException {
    stripe = new FakeStripe(0);
    app =
        new SpringApplicationBuilder(ShopApplication.class)
            .initializers(
                context -> context.getBeanFactory().registerSingleton("dataSource", database))
            .properties(stripe.properties())
            .run(
                "--server.address=localhost",
                "--server.port=0",
                "--fence.worker.enabled=false",
                "--fence.schema.mode=check",
                "--spring.flyway.enabled=false");
    client =
        new ShopClient(app.getEnvironment().getRequiredProperty("local.server.port", int.class));
    orders = app.getBean(Orders.class);
  }

  @AfterAll
  static void stop() {
    stripe.close();
    app.close();
  }

  @BeforeEach
  void register(DataSource database) {
    stripe.reset();
    worker =
        TestWorker.on(app.getBean(WorkQueue.class), database)
            .register(
                app.getBean(ChargeCard.class),
                app.getBean(RefundPayment.class),
                new SendReceipt(messages -> smtp.call(order), orders));
  }

  @ParameterizedTest
  @CsvSource({
    "pm_card_visa, SUCCEEDED, paid, 1",
    "pm_declined, FAILED, card_declined, 0",
    "pm_processing, PENDING, open, 0",
    "pm_canceled, FAILED, canceled, 0",
    "pm_requires_payment_method, FAILED, requires_payment_method, 0",
    "pm_requires_action, SUSPENDED, open, 0",
    "pm_requires_capture, SUSPENDED, open, 0",
    "pm_requires_confirmation, SUSPENDED, open, 0"
  })
  void paymentStatus_determinesTheOutcome(
      String method, WorkState state, String payment, int charges) {
    pay(method);
    assertThat(job().state()).isEqualTo(state);
    assertThat(payment()).isEqualTo(payment);
    assertLedger(1, charges);
    assertThat(smtp.effects()).hasSize(charges);
  }

  @Test
  void unauthorizedCustomer_isNotCharged() {
    order = orders.create(2, "pm_card_visa", 1999);
    runJobs();
    assertThat(payment()).isEqualTo("not_authorized");
    assertLedger(0, 0);
  }

  @ParameterizedTest
  @ValueSource(ints = {401, 403, 409, 424, 500, 502, 503, 504})
  void temporaryError_isRetriedByTheWorkerAndNotTheSdk(int status) {
    stripe.failNextPost(status, status == 409 ? "idempotency_error" : "api_error");
    pay("pm_card_visa");
    assertThat(job().attempt()).isEqualTo(2);
    assertLedger(2, 1);
  }

  @ParameterizedTest
  @CsvSource({"401, FAILED", "403, FAILED", "409, SUSPENDED", "503, SUSPENDED"})
  void invalidRequest_doesNotClearEarlierAmbiguity(int firstStatus, WorkState state) {
    stripe.failNextPost(firstStatus, "api_error");
    stripe.failNextPost(400, "invalid_request_error");
    pay("pm_card_visa");
    assertThat(job().state()).isEqualTo(state);
  }

  @ParameterizedTest
  @CsvSource({
    "400, invalid_request_error, FAILED",
    "404, invalid_request_error, FAILED",
    "400, idempotency_error, SUSPENDED"
  })
  void permanentError_isNotRetried(int status, String type, WorkState state) {
    stripe.failNextPost(status, type);
    pay("pm_card_visa");
    assertThat(job().state()).isEqualTo(state);
    assertLedger(1, 0);
  }

  @Test
  void rateLimit_holdsAllChargesUntilRetryAfter() {
    stripe.failNextPost(429, "invalid_request_error");
    pay("pm_card_visa");
    pay("pm_card_visa");
    assertLedger(1, 0);
    worker.advance(Duration.ofHours(1));
    assertLedger(3, 2);
  }

  @ParameterizedTest
  @CsvSource({"pm_card_visa, paid, 1", "pm_declined, card_declined, 0"})
  void lostResponse_isReplayedInANewAttempt(String method, String payment, int charges) {
    stripe.dropNextResponse();
    pay(method);
    assertThat(job().attempt()).isEqualTo(2);
    assertThat(payment()).isEqualTo(payment);
    assertLedger(2, charges);
  }

  @Test
  void replayedServerError_isReconciled() {
    pay("pm_500");
    assertThat(payment()).isEqualTo("paid");
    assertLedger(2, 1);
  }

  @ParameterizedTest
  @CsvSource({
    "succeeded, paid, 1",
    "requires_payment_method, insufficient_funds, 0",
    "canceled, canceled, 0"
  })
  void repeatedWebhook_completesThePaymentOnce(String status, String payment, int charges)
      throws Exception {
    pay("pm_processing");
    String event = stripe.update("pi_1", status);
    assertThat(deliver(event)).isEqualTo("COMPLETED");
    assertThat(deliver(event)).isEqualTo("DUPLICATE");
    runJobs();
    assertThat(payment()).isEqualTo(payment);
    assertLedger(1, charges);
    assertThat(smtp.effects()).hasSize(charges);
  }

  @ParameterizedTest
  @CsvSource({"pm_card_visa, succeeded", "pm_declined, requires_payment_method"})
  void webhookAfterASynchronousOutcome_isNotAConflict(String method, String status)
      throws Exception {
    pay(method);
    assertThat(deliver(stripe.update("pi_1", status))).isEqualTo("DUPLICATE");
  }

  @ParameterizedTest
  @CsvSource({
    "'', IGNORED",
    "of-another-system, IGNORED",
    "7d0f5c1e-93b2-4a68-b1d4-52e8a06c3f97, NOT_FOUND"
  })
  void foreignPaymentWithTheSameOrderId_doesNotPayTheOrder(String key, String status)
      throws Exception {
    pay("pm_processing");
    Map<String, Object> metadata =
        key.isEmpty() ? Map.of("order", order) : Map.of("order", order, "provider_key", key);
    Map<String, Object> foreign =
        Map.of(
            "object", "payment_intent", "id", "pi_9", "status", "succeeded", "metadata", metadata);
    assertThat(deliver(FakeStripe.event("payment_intent.succeeded", foreign))).isEqualTo(status);
    runJobs();
    assertThat(payment()).isEqualTo("open");
  }

  @Test
  void secondPaymentOfAJob_isAConflict() throws Exception {
    pay("pm_card_visa");
    assertThat(job().reference()).contains("pi_1");
    assertThat(deliver(stripe.update("pi_1", "succeeded").replace("pi_1", "pi_2")))
        .isEqualTo("CONFLICT");
    runJobs();
    assertThat(smtp.effects()).hasSize(1);
  }

  @Test
  void unexplainedPaymentOfAFailedJob_paysTheOrderOnceItIsResolved(DataSource database)
      throws Exception {
    stripe.failNextPost(400, "invalid_request_error");
    pay("pm_card_visa");
    stripe.addDeclinedPayment(job().providerKey());
    assertThat(deliver(stripe.update("pi_1", "succeeded"))).isEqualTo("CONFLICT");
    runJobs();
    assertThat(job().effect()).isEqualTo(Effect.UNKNOWN);
    assertThat(smtp.effects()).isEmpty();

    WorkOperator.of(database)
        .resolve(
            WorkFilter.byKey(order.toString()),
            Evidence.applied("pi_1").withReference("pi_1"),
            AuditInfo.reason("found at Stripe").actor("anna"));
    runJobs();
    assertThat(job().state()).isEqualTo(WorkState.FAILED);
    assertThat(payment()).isEqualTo("paid");
  }

  @Test
  void forgedOrStaleWebhook_isRejected() throws Exception {
    pay("pm_processing");
    String event = stripe.update("pi_1", "succeeded");
    String forged = FakeStripe.sign("{}", Instant.now());
    String stale = FakeStripe.sign(event, Instant.now().minusSeconds(3600));
    assertThat(client.webhook(event, forged).statusCode()).isEqualTo(400);
    assertThat(client.webhook(event, stale).statusCode()).isEqualTo(400);
    assertThat(client.webhook("{", forged).statusCode()).isEqualTo(400);
    assertThat(job().state()).isEqualTo(WorkState.PENDING);
  }

  @Test
  void webhookWithoutAnOutcome_isIgnored() throws Exception {
    pay("pm_processing");
    Map<String, Object> created =
        Map.of(
            "object",
            "payment_intent",
            "id",
            "pi_1",
            "status",
            "requires_payment_method",
            "metadata",
            Map.of("provider_key", job().providerKey()));
    assertThat(deliver(FakeStripe.event("payment_intent.created", created))).isEqualTo("IGNORED");
    assertThat(deliver(FakeStripe.event("customer.created", Map.of("object", "customer"))))
        .isEqualTo("IGNORED");
    assertThat(job().state()).isEqualTo(WorkState.PENDING);
  }

  @ParameterizedTest
  @CsvSource({"1, open", "2, paid"})
  void earlierDecline_doesNotHideACharge(int indexedPayments, String payment) {
    order = orders.create(1, "pm_500", 1999);
    stripe.addDeclinedPayment(job().providerKey());
    stripe.limitSearchIndex(indexedPayments);
    runJobs();
    assertLedger(2, 1);
    assertThat(payment()).isEqualTo(payment);

    stripe.limitSearchIndex(2);
    worker.advance(Duration.ofHours(1));
    assertThat(payment()).isEqualTo("paid");
  }

  @Test
  void missingWebhook_isReconciledWithoutResending() {
    pay("pm_processing");
    stripe.update("pi_1", "succeeded");
    worker.advance(Duration.ofDays(15));
    assertThat(payment()).isEqualTo("paid");
    assertLedger(1, 1);
  }

  @Test
  void cancelBeforeTheCharge_sendsNothing() throws Exception {
    order = orders.create(1, "pm_card_visa", 1999);
    cancel();
    assertThat(payment()).isEqualTo("canceled");
    assertLedger(0, 0);
  }

  @Test
  void cancelAfterTheCharge_refundsOnce() throws Exception {
    pay("pm_card_visa");
    stripe.dropNextResponse();
    cancel();
    cancel();
    assertThat(payment()).isEqualTo("refunded");
    assertThat(stripe.refunds()).isOne();
  }

  @Test
  void cancelWhileProcessing_refundsAfterTheWebhook() throws Exception {
    pay("pm_processing");
    cancel();
    assertThat(stripe.refunds()).isZero();
    deliver(stripe.update("pi_1", "succeeded"));
    runJobs();
    assertThat(payment()).isEqualTo("refunded");
    assertThat(stripe.refunds()).isOne();
    assertThat(smtp.effects()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"succeeded, refunded", "failed, refund_failed"})
  void pendingRefund_isReconciled(String status, String payment) throws Exception {
    pay("pm_card_visa");
    stripe.delayRefunds();
    cancel();
    assertThat(payment()).isEqualTo("refunding");
    stripe.update("re_2", status);
    worker.advance(Duration.ofDays(2));
    assertThat(payment()).isEqualTo(payment);
  }

  @Test
  void ambiguousEmail_isNotResent() {
    smtp.dropResponse(new MailSendException("timeout"));
    pay("pm_card_visa");
    assertThat(worker.enqueued(SendReceipt.CONTRACT))
        .extracting(Work::state)
        .containsExactly(WorkState.SUSPENDED);
    assertThat(smtp.effects()).hasSize(1);
  }

  @Test
  void unreachableMailServer_isRetried() throws IOException {
    JavaMailSenderImpl mail = new JavaMailSenderImpl();
    mail.setHost("localhost");
    mail.setPort(ShopProcess.freePort());
    worker.register(new SendReceipt(mail, orders));
    pay("pm_card_visa");
    worker.register(new SendReceipt(messages -> smtp.call(order), orders));
    worker.advance(Duration.ofHours(1));
    assertThat(smtp.effects()).hasSize(1);
  }

  @Test
  void everyFailureMode_chargesAtMostOnce(DSLContext db) {
    PaymentIntent paid = new PaymentIntent();
    paid.setId("pi_1");
    paid.setStatus("succeeded");
    FakeProvider<PaymentIntent> provider =
        FakeProvider.returning(() -> paid).mayThrow(() -> new ApiConnectionException("timeout"));
    StripeGateway gateway =
        new StripeGateway(app.getBean(StripeClient.class)) {
          @Override
          PaymentIntent charge(UUID key, Charge charge) {
            return provider.call(key);
          }
        };
    worker.register(new ChargeCard(gateway, orders));
    worker.verifyFailureModes(
        () -> {
          order = UUID.randomUUID();
          db.execute("insert into orders values (?, 1, 1999, false, 'open')", order);
          return ChargeCard.CONTRACT.request(
              order.toString(), new Charge(order, 1, "cus_1", "pm_card_visa", 1999));
        },
        provider);
  }

  /**
   * Creates an order with the given payment method and runs its jobs. The payment method selects
   * which response {@link FakeStripe} returns.
   */
  private void pay(String method) {
    order = orders.create(1, method, 1999);
    runJobs();
  }

  private void cancel() throws Exception {
    assertThat(client.post("/orders/" + order + "/cancel").statusCode()).isEqualTo(200);
    runJobs();
  }

  private void runJobs() {
    worker.advance(Duration.ofMinutes(1));
  }

  private Work<Charge, String> job() {
    return app.getBean(WorkQueue.class).find(ChargeCard.CONTRACT, order.toString()).orElseThrow();
  }

  private String payment() {
    return orders.list().stream().filter(o -> o.id.equals(order)).findAny().orElseThrow().payment;
  }

  private static String deliver(String event) throws Exception {
    return client.webhook(event, FakeStripe.sign(event, Instant.now())).body();
  }

  private static void assertLedger(int calls, int charges) {
    assertThat(stripe.calls()).as("calls").isEqualTo(calls);
    assertThat(stripe.charges()).as("charges").isEqualTo(charges);
  }
}
