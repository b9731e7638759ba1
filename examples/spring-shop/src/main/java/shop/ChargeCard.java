package shop;

import static dev.handofffence.ProviderSafety.PROVIDER_KEYED;

import com.stripe.exception.StripeException;
import dev.handofffence.CancellationToken;
import dev.handofffence.Evidence;
import dev.handofffence.Work;
import dev.handofffence.WorkCompletionHandler;
import dev.handofffence.WorkContext;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkExecutor;
import dev.handofffence.WorkExit;
import dev.handofffence.WorkReconciler;
import org.jooq.DSLContext;
import org.springframework.stereotype.Component;

/** Charges a saved payment method. The job's key is the order ID. */
@Component
record ChargeCard(StripeGateway stripe, Orders orders)
    implements WorkExecutor<Charge, String>,
        WorkReconciler<Charge, String>,
        WorkCompletionHandler<Charge, String> {

  static final WorkContract<Charge, String> CONTRACT =
      WorkContract.of("charge-card", Charge.class, String.class, PROVIDER_KEYED)
          .provider(StripeGateway.PROVIDER);

  @Override
  public WorkContract<Charge, String> contract() {
    return CONTRACT;
  }

  @Override
  public WorkExit<String> execute(WorkContext<Charge, String> work) {
    return work.handOff(tx -> orders.mayCharge(work.payload().customerId()))
        .ifDenied(WorkExit.failedWithoutEffect("not_authorized"))
        .ifThrown(StripeException.class, StripeOutcomes::ofError)
        .thenSubmit(key -> StripeOutcomes.ofPayment(stripe.charge(key, work.payload())));
  }

  @Override
  public Evidence<String> reconcile(Work<Charge, String> work, CancellationToken cancellation)
      throws StripeException {
    return stripe.findPayment(work).map(StripeOutcomes::evidence).orElseGet(Evidence::unknown);
  }

  @Override
  public void onCompletion(DSLContext tx, Work<Charge, String> work) {
    orders.recordPayment(work);
  }
}
