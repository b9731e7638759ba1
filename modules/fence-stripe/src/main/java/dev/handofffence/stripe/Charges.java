package dev.handofffence.stripe;

import com.stripe.StripeClient;
import com.stripe.exception.StripeException;
import com.stripe.model.Charge;
import com.stripe.net.RequestOptions;
import com.stripe.param.ChargeListParams;
import java.util.List;
import java.util.Optional;

/**
 * Lists the charges of one PaymentIntent, which are the attempts to pay it. They show what its
 * status does not, such as whether a bank has asked for authentication, or whether a canceled
 * PaymentIntent had been approved. Earlier events cannot supply that, because events arrive in any
 * order.
 *
 * @param <X> the exception of a failed lookup
 */
@FunctionalInterface
interface Charges<X extends Exception> {

  /**
   * No earlier charges. This is for the response to a job's own request, which has just created the
   * PaymentIntent.
   */
  Charges<RuntimeException> NONE = List::of;

  List<Charge> list() throws X;

  static Charges<StripeException> of(
      StripeClient stripe, String paymentIntent, RequestOptions options) {
    var params =
        ChargeListParams.builder().setPaymentIntent(paymentIntent).setLimit(Request.PAGE_SIZE);
    return () -> stripe.v1().charges().list(params.build(), options).getData();
  }

  default boolean askedForAuthentication() throws X {
    return list().stream()
        .anyMatch(charge ->
            Operation.isAboutAuthentication(charge.getFailureCode())
                || (charge.getOutcome() != null
                    && Operation.isAboutAuthentication(charge.getOutcome().getReason())));
  }

  /** Returns the charge that the bank approved, even if it was then released or returned. */
  default Optional<Charge> approved() throws X {
    return list().stream().filter(charge -> "succeeded".equals(charge.getStatus())).findFirst();
  }
}
