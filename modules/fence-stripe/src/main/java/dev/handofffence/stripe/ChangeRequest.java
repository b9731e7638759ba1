package dev.handofffence.stripe;

import static java.util.Objects.requireNonNull;

import com.stripe.StripeClient;
import com.stripe.exception.StripeException;
import com.stripe.model.StripeError;
import com.stripe.net.RequestOptions;
import com.stripe.param.PaymentIntentCaptureParams;
import java.util.Optional;
import java.util.UUID;

/** A request that captures or cancels an existing PaymentIntent. */
sealed interface ChangeRequest extends Request {

  String paymentIntent();

  /**
   * Stripe's error names the PaymentIntent even if someone else has changed it, so the
   * PaymentIntent is returned only if this request has changed it.
   */
  @Override
  default Optional<Operation> operationIn(StripeError error, UUID providerKey) {
    return Optional.ofNullable(error.getPaymentIntent())
        .map(Operation::of)
        .filter(operation -> caused(operation, providerKey));
  }

  @Override
  default Operation retrieve(StripeClient stripe, String id, RequestOptions options)
      throws StripeException {
    return Operation.of(stripe.v1().paymentIntents().retrieve(id, options));
  }

  @Override
  default Optional<Listing> list(StripeClient stripe, RequestOptions options) {
    return Optional.of(after -> Page.of(retrieve(stripe, paymentIntent(), options)));
  }

  private static void requireId(String paymentIntent) {
    if (!requireNonNull(paymentIntent, "paymentIntent").matches("pi_\\w+")) {
      throw DefaultStripeAccount.invalid("the ID of a PaymentIntent must start with pi_");
    }
  }

  record Capture(String paymentIntent, PaymentIntentCaptureParams params) implements ChangeRequest {

    public Capture {
      requireId(paymentIntent);
      if (Boolean.FALSE.equals(params.getFinalCapture())) {
        throw DefaultStripeAccount.invalid(
            "a capture must be final; multicapture is not supported");
      }
    }

    @Override
    public Operation send(StripeClient stripe, RequestOptions options) throws StripeException {
      return Operation.of(stripe.v1().paymentIntents().capture(paymentIntent, params, options));
    }

    /**
     * A capture request writes the job's provider key into the PaymentIntent's metadata. It has
     * succeeded if that key is there and the PaymentIntent no longer awaits a capture. The key
     * alone is not enough, because Stripe does not say whether a failed capture stores its
     * metadata.
     */
    @Override
    public boolean caused(Operation operation, UUID providerKey) {
      return operation.names(Kind.CAPTURE, providerKey)
          && !operation.status().equals("requires_capture");
    }
  }

  record Cancellation(String paymentIntent) implements ChangeRequest {

    public Cancellation {
      requireId(paymentIntent);
    }

    @Override
    public Operation send(StripeClient stripe, RequestOptions options) throws StripeException {
      return Operation.of(stripe.v1().paymentIntents().cancel(paymentIntent, options));
    }

    /** A PaymentIntent is canceled at most once, and it does not matter by whom. */
    @Override
    public boolean caused(Operation operation, UUID providerKey) {
      return operation.status().equals("canceled");
    }
  }
}
