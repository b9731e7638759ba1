package shop;

import static java.time.ZoneOffset.UTC;
import static org.assertj.core.api.Assertions.assertThat;

import com.stripe.param.PaymentIntentCreateParams;
import dev.handofffence.Schedule;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkDefinition;
import dev.handofffence.WorkQueue;
import dev.handofffence.operator.AuditInfo;
import dev.handofffence.operator.FlowAdmin;
import dev.handofffence.operator.FlowTarget;
import dev.handofffence.operator.WorkOperator;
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
import javax.sql.DataSource;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Follows docs/operations/runbook.md after a release that has multiplied every amount by 100. The
 * shop's own cancellation makes the refunds, and the records of Stripe decide.
 */
@Tag("slow")
@FenceTest
class WrongAmountsDrillTest {

  private static final WorkContract<Long, String> RENEW =
      StripeAccount.contract("renew", Long.class);
  private static final AuditInfo AUDIT = AuditInfo.reason("wrong amounts");
  private static final String CARD = "pm_card_visa";
  private static final String DEBIT = "pm_usBankAccount_success";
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
  private FlowAdmin flow;

  @BeforeEach
  void start(DataSource database) {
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
    flow = WorkOperator.of(database).flow();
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
            SUBSCRIPTION_PRICE,
            SUBSCRIPTION_PRICE);
    assertThat(stripe.refunds()).hasSize(3);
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
                .payment(
                    cents ->
                        PaymentIntentCreateParams.builder()
                            .setAmount(cents)
                            .setCurrency("usd")
                            .setCustomer("cus_1")
                            .setPaymentMethod(CARD)));
  }

  private void storeSchedule(long cents) {
    queue.schedule(Schedule.daily(billingTime, "UTC", RENEW.request("subscription", cents)));
  }

  private void settleDebits() throws Exception {
    for (Created payment : stripe.payments()) {
      if (payment.status().equals("processing")) {
        FakeStripe.Event event = stripe.update(payment.id(), "succeeded");
        shop.client().webhook(event.body(), event.signature());
      }
    }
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
