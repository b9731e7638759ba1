package dev.handofffence.shop;

import static dev.handofffence.Outcome.applied;
import static dev.handofffence.Outcome.rejected;
import static dev.handofffence.shop.db.Tables.PAYMENT;
import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.WorkContract;
import dev.handofffence.WorkDefinition;
import dev.handofffence.operator.AuditInfo;
import dev.handofffence.operator.WorkFilter;
import dev.handofffence.operator.WorkOperator;
import java.time.Instant;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** Runs the replacement of docs/guides/time.md, and judges it by the provider's records. */
class PaymentChainsTest {
  private static final AuditInfo AUDIT = AuditInfo.reason("the outage is over").actor("anna");

  @AutoClose private final ShopDatabase shop = new ShopDatabase();

  private final WorkOperator operator = WorkOperator.of(shop.dataSource);
  private final UUID order = shop.orders.create(1, 900);
  private final List<UUID> charges = new CopyOnWriteArrayList<>();
  private volatile boolean isAuthorized = true;

  @Test
  void declinedCard_isChargedOnce() {
    run(/* declines= */ true);
    operator.retry(WorkFilter.byKey("order-" + order).includingRejected(), AUDIT);
    runTomorrow(/* declines= */ false);

    assertThat(charges).hasSize(1);
    assertThat(recorded()).containsExactly("NO", "YES");
  }

  @Test
  void secondDecline_endsTheChain() {
    run(/* declines= */ true);
    runTomorrow(/* declines= */ true);
    runTomorrow(/* declines= */ false);

    assertThat(charges).isEmpty();
    assertThat(recorded()).containsExactly("NO", "NO");
  }

  @Test
  void deniedJob_isNotReplaced() {
    isAuthorized = false;
    run(/* declines= */ false);
    isAuthorized = true;
    runTomorrow(/* declines= */ false);

    assertThat(charges).isEmpty();
    assertThat(recorded()).containsExactly("NO");
  }

  @Test
  void canceledOrder_isNotChargedAgain() {
    run(/* declines= */ true);

    new OrderPayments(shop.db, shop.queue).cancel(order);
    runTomorrow(/* declines= */ false);

    assertThat(charges).isEmpty();
    assertThat(recorded()).containsExactly("NO", "NO");
  }

  private void runTomorrow(boolean declines) {
    operator
        .list(WorkFilter.all(), 10)
        .forEach(job -> shop.queue.reschedule(PaymentChains.DEBIT, job.key(), Instant.EPOCH));
    run(declines);
  }

  private void run(boolean declines) {
    var chains = new PaymentChains(shop.queue);
    shop.runOnce(definition(PaymentChains.CARD, declines).onCompletion(chains::onCardCompletion));
    shop.runOnce(definition(PaymentChains.DEBIT, declines).onCompletion(chains::recordPayment));
  }

  private WorkDefinition<Charge, String> definition(
      WorkContract<Charge, String> contract, boolean declines) {
    return WorkDefinition.of(contract)
        .authorize((tx, job) -> isAuthorized)
        .send(job ->
            !declines && charges.add(job.providerKey())
                ? applied("ch_1", "ch_1")
                : rejected("card_declined"));
  }

  private List<String> recorded() {
    return shop.db.selectFrom(PAYMENT).orderBy(PAYMENT.JOB_KEY).fetch(PAYMENT.EFFECT);
  }
}
