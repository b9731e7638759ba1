package dev.handofffence.stripe;

import dev.handofffence.Provisional;
import java.util.Map;

/**
 * A PaymentIntent that waits for the customer. Retrieve it from Stripe for its current status and
 * its client secret.
 *
 * <p>Immutable, and compared by value.
 */
@Provisional
public interface CustomerAction {
  /** {@return the scope of the job} */
  String scope();

  /** {@return the name of the job's contract} */
  String contract();

  /** {@return the ID of the PaymentIntent} */
  String paymentIntent();

  /** {@return its metadata, in which you can put the ID of your order} */
  Map<String, String> metadata();
}
