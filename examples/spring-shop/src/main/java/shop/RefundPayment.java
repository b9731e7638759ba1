package shop;

import static dev.handofffence.ProviderSafety.PROVIDER_KEYED;

import com.stripe.exception.StripeException;
import com.stripe.model.Refund;
import dev.handofffence.CancellationToken;
import dev.handofffence.Evidence;
import dev.handofffence.Work;
import dev.handofffence.WorkCompletionHandler;
import dev.handofffence.WorkContext;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkExecutor;
import dev.handofffence.WorkExit;
import dev.handofffence.WorkReconciler;
import java.time.Duration;
import java.util.UUID;
import org.jooq.DSLContext;
import org.springframework.stereotype.Component;

/**
 * Refunds a canceled order. The job's key is the order ID, and its payload is the PaymentIntent ID.
 */
@Component
record RefundPayment(StripeGateway stripe, Orders orders)
    implements WorkExecutor<String, String>,
        WorkReconciler<String, String>,
        WorkCompletionHandler<String, String> {

  static final WorkContract<String, String> CONTRACT =
      WorkContract.of("refund-payment", String.class, String.class, PROVIDER_KEYED)
          .provider(StripeGateway.PROVIDER);

  @Override
  public WorkContract<String, String> contract() {
    return CONTRACT;
  }

  @Override
  public WorkExit<String> execute(WorkContext<String, String> work) {
    return work.handOff(tx -> orders.isCanceled(UUID.fromString(work.key())))
        .ifThrown(StripeException.class, StripeOutcomes::ofError)
        .thenSubmit(key -> exit(stripe.refund(key, work.payload())));
  }

  private static WorkExit<String> exit(Refund refund) {
    return switch (refund.getStatus()) {
      case "succeeded" -> WorkExit.succeeded(refund.getId(), refund.getId());
      case "failed", "canceled" -> WorkExit.rejected(refund.getStatus(), refund.getId());
      default -> WorkExit.pending(refund.getId(), Duration.ofDays(1));
    };
  }

  @Override
  public Evidence<String> reconcile(Work<String, String> work, CancellationToken cancellation)
      throws StripeException {
    if (work.reference().isEmpty()) {
      return Evidence.unknown();
    }
    Refund refund = stripe.retrieveRefund(work.reference().get());
    return switch (refund.getStatus()) {
      case "succeeded" -> Evidence.applied(refund.getId()).withReference(refund.getId());
      case "failed", "canceled" -> Evidence.rejected(refund.getStatus());
      default -> Evidence.unknown();
    };
  }

  @Override
  public void onCompletion(DSLContext tx, Work<String, String> work) {
    orders.recordRefund(UUID.fromString(work.key()), work.effect());
  }
}
