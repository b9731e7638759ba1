package shop;

import static dev.handofffence.ProviderSafety.PROVIDER_KEYED;
import static dev.handofffence.WorkExit.failedWithoutEffect;

import dev.handofffence.Work;
import dev.handofffence.WorkCompletionHandler;
import dev.handofffence.WorkContext;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkExecutor;
import dev.handofffence.WorkExit;
import org.jooq.DSLContext;
import org.springframework.stereotype.Component;

/** Charges the card for an order and updates the order when the job finishes. */
@Component
record ChargeCard(PaymentProvider provider)
    implements WorkExecutor<Charge, String>, WorkCompletionHandler<Charge, String> {

  static final WorkContract<Charge, String> CONTRACT =
      WorkContract.of("charge-card", Charge.class, String.class, PROVIDER_KEYED)
          .notifyOnCompletion();

  @Override
  public WorkContract<Charge, String> contract() {
    return CONTRACT;
  }

  @Override
  public WorkExit<String> execute(WorkContext<Charge, String> work) {
    return work.handOff(tx -> mayCharge(tx, work.payload().customerId()))
        .ifDenied(failedWithoutEffect("not_authorized"))
        .ifThrown(CardDeclined.class, e -> failedWithoutEffect("card_declined"))
        .thenSend(key -> provider.charge(key, work.payload()));
  }

  /** The row lock blocks a concurrent revocation until the handoff commits. */
  private static boolean mayCharge(DSLContext tx, int customer) {
    return tx.fetchSingle("select may_charge from customer where id = ? for share", customer)
        .get(0, boolean.class);
  }

  @Override
  public void onCompletion(DSLContext tx, Work<Charge, String> work) {
    tx.execute(
        "update orders set payment = ?, reference = ? where id = ?",
        work.code().orElse(work.state().name()),
        work.result().orElse(null),
        work.payload().orderId());
  }
}
