package dev.handofffence.shop;

import static dev.handofffence.ProviderSafety.PROVIDER_KEYED;
import static dev.handofffence.WorkExit.failedWithoutEffect;
import static dev.handofffence.WorkExit.rejected;
import static dev.handofffence.shop.db.Tables.CUSTOMER;
import static dev.handofffence.shop.db.Tables.ORDERS;

import dev.handofffence.Work;
import dev.handofffence.WorkCompletionHandler;
import dev.handofffence.WorkContext;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkDefinition;
import dev.handofffence.WorkExecutor;
import dev.handofffence.WorkExit;
import java.time.Duration;
import org.jooq.DSLContext;

/** Charges the card for an order and records the result on the order. */
record ChargeCard(PaymentProvider provider)
    implements WorkExecutor<Charge, String>, WorkCompletionHandler<Charge, String> {

  static final WorkContract<Charge, String> CONTRACT =
      WorkContract.of("charge-card", Charge.class, String.class, PROVIDER_KEYED)
          .idempotencyWindow(Duration.ofHours(24));

  WorkDefinition<Charge, String> definition() {
    return WorkDefinition.of(CONTRACT).execute(this).onCompletion(this);
  }

  @Override
  public WorkExit<String> execute(WorkContext<Charge, String> work) {
    return work.handOff(tx -> mayCharge(tx, work.payload().customerId()))
        .ifDenied(failedWithoutEffect("not_authorized"))
        .ifThrown(CardDeclined.class, e -> rejected("card_declined"))
        .reference(chargeId -> chargeId)
        .thenSend(key -> WorkExit.succeeded(provider.charge(key, work.payload())));
  }

  /**
   * Returns whether the customer authorizes charges. The row lock blocks a concurrent revocation
   * until the handoff commits.
   *
   * <p>If the customer's row is missing, this method throws so that the job is retried. On Citus, a
   * commit becomes visible on each node separately. If one transaction inserts a customer and
   * enqueues a job, the job can therefore start before the customer is visible.
   */
  private static boolean mayCharge(DSLContext tx, int customer) {
    return tx.select(CUSTOMER.MAY_CHARGE)
        .from(CUSTOMER)
        .where(CUSTOMER.ID.eq(customer))
        .forShare()
        .fetchSingle()
        .value1();
  }

  @Override
  public void onCompletion(DSLContext tx, Work<Charge, String> work) {
    tx.update(ORDERS)
        .set(ORDERS.PAYMENT, work.effect().name())
        .set(ORDERS.REFERENCE, work.reference().orElse(null))
        .where(ORDERS.ID.eq(work.payload().orderId()))
        .and(ORDERS.CUSTOMER_ID.eq(work.payload().customerId()))
        .returning(ORDERS.ID)
        .fetchSingle(); // throws if the order is not visible yet, which causes a retry
  }
}
