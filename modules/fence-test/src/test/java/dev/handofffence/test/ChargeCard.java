package dev.handofffence.test;

import static dev.handofffence.ProviderSafety.PROVIDER_KEYED;
import static dev.handofffence.WorkExit.failedWithoutEffect;

import dev.handofffence.Work;
import dev.handofffence.WorkCompletionHandler;
import dev.handofffence.WorkContext;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkExecutor;
import dev.handofffence.WorkExit;
import java.util.UUID;
import org.jooq.DSLContext;

/**
 * An example executor that charges a card. Its handoff checks the customer's authorization and
 * records the charge in a ledger table. Its completion callback updates the order.
 */
final class ChargeCard
    implements WorkExecutor<ChargeCard.Charge, String>,
        WorkCompletionHandler<ChargeCard.Charge, String> {

  static final WorkContract<Charge, String> CONTRACT =
      WorkContract.of("charge-card", Charge.class, String.class, PROVIDER_KEYED);

  private final PaymentProvider provider;

  ChargeCard(PaymentProvider provider) {
    this.provider = provider;
  }

  record Charge(UUID orderId, int customerId, long cents) {}

  /** The application's client for the payment provider's API. */
  interface PaymentProvider {
    String charge(UUID key, Charge charge);

    /** The provider declined the card and charged nothing. */
    final class Declined extends RuntimeException {
      private static final long serialVersionUID = 1L;
    }
  }

  @Override
  public WorkContract<Charge, String> contract() {
    return CONTRACT;
  }

  @Override
  public WorkExit<String> execute(WorkContext<Charge, String> work) {
    return work.handOff(tx -> mayCharge(tx, work.payload()) && recordInLedger(tx, work))
        .ifDenied(failedWithoutEffect("not_authorized"))
        .ifThrown(PaymentProvider.Declined.class, e -> failedWithoutEffect("card_declined"))
        .thenSend(key -> provider.charge(key, work.payload()));
  }

  private static boolean mayCharge(DSLContext tx, Charge charge) {
    return tx.fetchSingle(
            "select may_charge from customer where id = ? for share", charge.customerId())
        .get(0, Boolean.class);
  }

  private static boolean recordInLedger(DSLContext tx, WorkContext<Charge, String> work) {
    tx.execute(
        "insert into charge values (?, ?) on conflict do nothing",
        work.providerKey(),
        work.payload().orderId());
    return true;
  }

  @Override
  public void onCompletion(DSLContext tx, Work<Charge, String> work) {
    tx.execute(
        "update orders set payment = ?, reference = ? where id = ?",
        work.state().name(),
        work.result().orElse(null),
        work.payload().orderId());
  }
}
