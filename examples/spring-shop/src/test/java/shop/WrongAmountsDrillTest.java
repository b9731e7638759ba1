package shop;

import static dev.handofffence.Effect.NO;
import static dev.handofffence.Effect.UNKNOWN;
import static dev.handofffence.Effect.YES;
import static dev.handofffence.WorkState.CANCELED;
import static java.time.ZoneOffset.UTC;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import com.stripe.StripeClient;
import com.stripe.param.PaymentIntentCreateParams;
import com.stripe.param.RefundCreateParams;
import dev.handofffence.Evidence;
import dev.handofffence.Outcome;
import dev.handofffence.RetryPolicy;
import dev.handofffence.Schedule;
import dev.handofffence.Work;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkDefinition;
import dev.handofffence.WorkQueue;
import dev.handofffence.WorkRequest;
import dev.handofffence.operator.AuditInfo;
import dev.handofffence.operator.FlowAdmin;
import dev.handofffence.operator.FlowTarget;
import dev.handofffence.operator.WorkFilter;
import dev.handofffence.operator.WorkOperator;
import dev.handofffence.operator.WorkView;
import dev.handofffence.stripe.StripeAccount;
import dev.handofffence.test.FakeStripe;
import dev.handofffence.test.FakeStripe.Created;
import dev.handofffence.test.FenceTest;
import dev.handofffence.test.TestWorker;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.LocalTime;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.jooq.DSLContext;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Follows docs/operations/runbook.md after a release that has multiplied every amount by 100, or
 * has enqueued every payment twice. The records of Stripe decide.
 */
@Tag("slow")
@FenceTest
class WrongAmountsDrillTest {

  private static final WorkContract<Long, String> RENEW =
      StripeAccount.contract("renew", Long.class);
  private static final WorkContract<String, String> REFUND =
      StripeAccount.contract("refund-copy", String.class);
  private static final AuditInfo AUDIT = AuditInfo.reason("wrong amounts");
  private static final String CARD = "pm_card_visa";
  private static final String DEBIT = "pm_usBankAccount_success";
  private static final String PROVIDER_KEY = "metadata[fence_provider_key]";
  private static final long FACTOR = 100;
  private static final long SUBSCRIPTION_PRICE = 900;
  private static final long LEAST_WRONG_AMOUNT = SUBSCRIPTION_PRICE * FACTOR;

  @AutoClose private final Providers providers = Providers.start();
  private final FakeStripe stripe = providers.stripe();
  private final LocalTime billingTime =
      LocalTime.now(UTC).plusHours(12).truncatedTo(ChronoUnit.MINUTES);

  @AutoClose private ShopInstance shop;
  private Orders orders;
  private WorkQueue queue;
  private TestWorker worker;
  private WorkOperator operator;
  private FlowAdmin flow;

  @BeforeEach
  void start(DataSource database, DSLContext db) {
    db.execute("delete from orders");
    shop =
        ShopInstance.start(
            "shop",
            database,
            providers,
            List.of(),
            "--fence.worker.enabled=false",
            "--fence.schema.mode=check",
            "--spring.flyway.enabled=false");
    orders = shop.bean(Orders.class);
    queue = shop.bean(WorkQueue.class);
    operator = WorkOperator.of(database);
    flow = operator.flow();
    worker = TestWorker.on(queue, database).register(renewals());
    shop.context().getBeansOfType(WorkDefinition.class).values().forEach(worker::register);
  }

  @Test
  void runbook_keepsNoWrongAmount_andChargesEveryRightOne() throws Exception {
    orders.create(1, CARD, 1_001); // paid
    orders.create(1, DEBIT, 1_002); // pending
    worker.runDue();
    orders.create(1, CARD, 1_003); // changes after the deployment

    storeSchedule(SUBSCRIPTION_PRICE * FACTOR);
    orders.create(1, CARD, 2_001 * FACTOR); // paid
    orders.create(1, DEBIT, 2_002 * FACTOR); // pending
    UUID declined = orders.create(1, "pm_card_chargeDeclined", 2_005 * FACTOR);
    UUID unwanted = orders.create(1, CARD, 2_006 * FACTOR);
    worker.runDue();
    orders.replace(declined, CARD);
    orders.cancel(unwanted);
    worker.runDue();
    stripe.dropNextResponse();
    orders.create(1, CARD, 2_003 * FACTOR); // paid without an answer
    worker.runDue();
    orders.create(1, CARD, 2_004 * FACTOR); // waiting

    flow.pause(FlowTarget.all(), AUDIT);
    worker.advance(Duration.ofDays(1)); // the schedule enqueues a run
    List<ShopOrder> wrongOrders = new ArrayList<>();
    List<String> wrongRuns = new ArrayList<>();
    follow(
        "Wrong amounts",
        Map.of(
            "store each wrong [schedule]",
            () -> storeSchedule(SUBSCRIPTION_PRICE),
            "Find the wrong orders and runs",
            () -> {
              orders.list().stream()
                  .filter(order -> order.amountCents >= LEAST_WRONG_AMOUNT)
                  .forEach(wrongOrders::add);
              worker.enqueued(RENEW).forEach(run -> wrongRuns.add(run.key()));
            },
            "Leave out those that are already canceled",
            () -> wrongOrders.removeIf(order -> order.canceled),
            "in your application",
            () -> {
              wrongOrders.forEach(order -> orders.cancel(order.id));
              wrongRuns.forEach(key -> queue.cancel(RENEW, key));
            },
            "as new orders",
            () -> {
              wrongOrders.forEach(order -> orders.create(1, CARD, order.amountCents / FACTOR));
              wrongRuns.forEach(key -> orders.create(1, CARD, SUBSCRIPTION_PRICE));
            },
            "resume",
            () -> flow.resume(FlowTarget.all(), AUDIT)));

    worker.runDue();
    settleDebits();
    worker.advance(Duration.ofDays(1));

    assertThat(amountsKept())
        .containsExactlyInAnyOrder(
            1_001L,
            1_002L,
            1_003L,
            2_001L,
            2_002L,
            2_003L,
            2_004L,
            2_005L,
            SUBSCRIPTION_PRICE,
            SUBSCRIPTION_PRICE);
    assertThat(stripe.refunds()).hasSize(5);
  }

  /** No lookup can finish these jobs, so only the last step does. */
  @Test
  void runbook_keepsNoWrongAmount_ofJobsThatStayUnknown() throws Exception {
    stripe.storeServerErrors(params -> true);
    UUID neverPaid = orders.create(1, CARD, 3_001 * FACTOR);
    UUID paidBeforeTheVerdict = orders.create(1, CARD, 3_002 * FACTOR);
    UUID paidAfterTheVerdict = orders.create(1, CARD, 3_003 * FACTOR);
    worker.runDue();
    stripe.storeServerErrors(params -> false);
    UUID abandoned = orders.create(1, "pm_card_authenticationRequired", 3_004 * FACTOR);
    worker.runDue();

    flow.pause(FlowTarget.all(), AUDIT);
    List<ShopOrder> wrongOrders = new ArrayList<>();
    follow(
        "Wrong amounts",
        Map.of(
            "Find the wrong orders and runs",
            () -> wrongOrders.addAll(orders.list()),
            "in your application",
            () -> wrongOrders.forEach(order -> orders.cancel(order.id)),
            "as new orders",
            () -> wrongOrders.forEach(order -> orders.create(1, CARD, order.amountCents / FACTOR)),
            "resume",
            () -> flow.resume(FlowTarget.all(), AUDIT),
            "the wrong jobs that stay `UNKNOWN`",
            () -> {
              worker.advance(Duration.ofDays(1));
              stripe.forgetKeys();
              assertThat(unknownJobs())
                  .extracting(job -> UUID.fromString(job.key()))
                  .containsExactlyInAnyOrder(
                      neverPaid, paidBeforeTheVerdict, paidAfterTheVerdict, abandoned);
              completeAtStripe(paidBeforeTheVerdict); // its webhook is lost
              resolveUnknownJobs();
              worker.advance(Duration.ofDays(30));
              resolveUnknownJobs();
            }));
    assertThat(unknownJobs()).isEmpty();
    assertThat(amountsKept()).containsExactlyInAnyOrder(3_001L, 3_002L, 3_003L, 3_004L);

    deliver(stripe.update(completeAtStripe(paidAfterTheVerdict), "succeeded"));
    worker.advance(Duration.ofDays(1));

    assertThat(amountsKept()).containsExactlyInAnyOrder(3_001L, 3_002L, 3_003L, 3_004L);
    assertThat(stripe.refunds())
        .extracting(Created::amount)
        .containsExactly(3_002 * FACTOR, 3_003 * FACTOR);
    assertThat(stripe.payments())
        .as("no wrong payment can still succeed")
        .extracting(Created::status)
        .containsOnly("succeeded", "canceled");
    assertThat(orders.list())
        .filteredOn(order -> order.canceled)
        .extracting(order -> order.amountCents / FACTOR + " " + order.payment)
        .containsExactlyInAnyOrder(
            "3001 canceled", "3002 refunded", "3003 refunded", "3004 canceled");
  }

  private List<WorkView> unknownJobs() {
    return operator.list(WorkFilter.all().effect(UNKNOWN), 100);
  }

  /** Acts on each job that needs attention, as "Suspended jobs" says for its reason. */
  private void resolveUnknownJobs() {
    for (WorkView job : unknownJobs().stream().filter(WorkView::needsAttention).toList()) {
      Optional<String> payment =
          stripe.payments().stream()
              .filter(each -> job.providerKey().toString().equals(each.params().get(PROVIDER_KEY)))
              .map(Created::id)
              .findAny();
      if (job.code().orElseThrow().equals("awaiting_outcome")) {
        deliver(stripe.update(payment.orElseThrow(), "canceled"));
      } else {
        assertThat(job.code()).contains("not_found");
        Evidence<String> verdict =
            payment.isPresent()
                ? Outcome.applied(payment.get(), payment.get())
                : Evidence.ruledOut();
        assertThat(operator.resolve(WorkFilter.byId(job.workId()), verdict, AUDIT).changed())
            .isOne();
      }
    }
    worker.runDue();
  }

  /** Completes a request that Stripe has answered with an error, and returns the payment's ID. */
  private String completeAtStripe(UUID order) {
    Work<Payments.Charge, String> job = queue.find(Payments.CHARGE, order.toString()).orElseThrow();
    var payment =
        PaymentIntentCreateParams.builder()
            .setAmount(job.payload().cents())
            .setCurrency("usd")
            .setCustomer(job.payload().stripeCustomer())
            .setPaymentMethod(job.payload().method())
            .setConfirm(true)
            .putMetadata("fence_provider_key", job.providerKey().toString())
            .putMetadata("fence_contract", Payments.CHARGE.name())
            .putMetadata("fence_scope", job.scope());
    var client = StripeClient.builder().setApiKey("sk_test_1").setApiBase(stripe.url()).build();
    return assertDoesNotThrow(() -> client.v1().paymentIntents().create(payment.build())).getId();
  }

  /** The amount identifies an order. Its two copies have reached every pair of stages. */
  @Test
  void runbook_keepsOnePaymentOfDuplicateJobs() throws Exception {
    worker.register(
        WorkDefinition.of(REFUND)
            .alwaysAuthorized()
            .sendWith(
                shop.bean(StripeAccount.class)
                    .refund(payment -> RefundCreateParams.builder().setPaymentIntent(payment))));
    List<Long> amounts = new ArrayList<>();
    List<WorkRequest<Long, String>> waiting = new ArrayList<>();
    for (Stage first : Stage.values()) {
      for (Stage second : Stage.values()) {
        long cents = 1_000L + amounts.size();
        amounts.add(cents);
        enqueueCopy(RENEW.request(cents + "-1", cents), first, waiting);
        enqueueCopy(RENEW.request(cents + "-2", cents), second, waiting);
      }
    }
    queue.enqueueAllAndCommit(waiting);
    assertThat(amounts.stream().flatMap(this::copies).map(Work::effect))
        .filteredOn(UNKNOWN::equals)
        .hasSize(16);

    flow.pause(FlowTarget.all(), AUDIT);
    follow(
        "Duplicate jobs",
        Map.of(
            "a `YES` or `UNKNOWN` job, cancel all of its unfinished jobs",
            () -> amounts.forEach(this::cancelCopies),
            "Resume",
            () -> flow.resume(FlowTarget.all(), AUDIT),
            "Wait until no copy is `UNKNOWN`",
            () -> {
              worker.advance(Duration.ofHours(3));
              operator.resolve(WorkFilter.all().needingAttention(), Evidence.ruledOut(), AUDIT);
              assertThat(amounts.stream().flatMap(this::copies).map(Work::effect))
                  .doesNotContain(UNKNOWN);
            },
            "ended as `CANCELED`, retry one",
            () ->
                amounts.stream()
                    .filter(cents -> copies(cents).allMatch(job -> job.state() == CANCELED))
                    .map(cents -> WorkFilter.byKey(cents + "-1").includingCanceled())
                    .forEach(first -> operator.retry(first, AUDIT)),
            "refund all but one",
            () ->
                amounts.stream()
                    .flatMap(cents -> copies(cents).filter(job -> job.effect() == YES).skip(1))
                    .map(job -> REFUND.request(job.key(), job.reference().orElseThrow()))
                    .forEach(queue::enqueueAndCommit)));
    worker.runDue();

    assertThat(amountsKept()).containsExactlyInAnyOrderElementsOf(amounts);
    assertThat(stripe.refunds()).as("the orders of which both copies had paid").hasSize(4);
  }

  private void cancelCopies(long cents) {
    boolean mayBePaid = copies(cents).anyMatch(job -> job.effect() != NO);
    copies(cents)
        .filter(job -> !job.state().isTerminal())
        .skip(mayBePaid ? 0 : 1)
        .forEach(job -> queue.cancel(RENEW, job.key()));
  }

  private enum Stage {
    PAID,
    PAID_WITHOUT_AN_ANSWER,
    UNPAID_WITHOUT_AN_ANSWER,
    WAITING
  }

  private void enqueueCopy(
      WorkRequest<Long, String> copy, Stage stage, List<WorkRequest<Long, String>> waiting) {
    if (stage == Stage.WAITING) {
      waiting.add(copy);
      return;
    }
    if (stage == Stage.PAID_WITHOUT_AN_ANSWER) {
      stripe.dropNextResponse();
    } else if (stage == Stage.UNPAID_WITHOUT_AN_ANSWER) {
      stripe.failNext(500, "api_error", null);
    }
    // The long backoff keeps an unanswered copy ambiguous until the operator arrives.
    Duration backoff = Duration.ofMinutes(30);
    queue.enqueueAndCommit(copy.retryPolicy(RetryPolicy.maxAttempts(5).backoff(backoff, backoff)));
    worker.runDue();
  }

  private Stream<Work<Long, String>> copies(long cents) {
    return Stream.of("-1", "-2").map(copy -> queue.find(RENEW, cents + copy).orElseThrow());
  }

  /** Performs each action where the section has its phrase. */
  private static void follow(String heading, Map<String, Runnable> actions) throws IOException {
    String page = Files.readString(Path.of("../../docs/operations/runbook.md"));
    assertThat(page).contains("# " + heading + "\n");
    String section =
        page.split("# " + heading + "\n", 2)[1].split("\n#", 2)[0].replaceAll("\\s+", " ");
    assertThat(section).contains(actions.keySet());
    actions.entrySet().stream()
        .sorted(Comparator.comparingInt(action -> section.indexOf(action.getKey())))
        .forEach(action -> action.getValue().run());
  }

  private WorkDefinition<Long, String> renewals() {
    return WorkDefinition.of(RENEW)
        .alwaysAuthorized()
        .sendWith(
            shop.bean(StripeAccount.class)
                .payment(cents ->
                    PaymentIntentCreateParams.builder()
                        .setAmount(cents)
                        .setCurrency("usd")
                        .setCustomer("cus_1")
                        .setPaymentMethod(CARD)));
  }

  private void storeSchedule(long cents) {
    queue.schedule(Schedule.daily(billingTime, "UTC", RENEW.request("subscription", cents)));
  }

  private void settleDebits() {
    for (Created payment : stripe.payments()) {
      if (payment.status().equals("processing")) {
        deliver(stripe.update(payment.id(), "succeeded"));
      }
    }
  }

  private void deliver(FakeStripe.Event event) {
    var response = assertDoesNotThrow(() -> shop.client().webhook(event.body(), event.signature()));
    assertThat(response.statusCode()).isEqualTo(200);
  }

  private List<Long> amountsKept() {
    List<String> refunded =
        stripe.refunds().stream().map(refund -> refund.params().get("payment_intent")).toList();
    return stripe.payments().stream()
        .filter(payment -> payment.status().equals("succeeded") && !refunded.contains(payment.id()))
        .map(Created::amount)
        .toList();
  }
}
