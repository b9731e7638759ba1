package dev.handofffence.stripe;

import com.stripe.StripeClient;
import com.stripe.exception.StripeException;
import com.stripe.model.StripeError;
import com.stripe.net.RequestOptions;
import com.stripe.param.RefundCreateParams;
import com.stripe.param.RefundListParams;
import java.util.Optional;
import java.util.UUID;

/**
 * A request that creates a refund. Stripe cannot search refunds by their metadata, so a lookup
 * without the refund's ID has to {@linkplain #list list} the refunds of the payment.
 */
record RefundRequest(RefundCreateParams params) implements Request {

  @Override
  public Operation send(StripeClient stripe, RequestOptions options) throws StripeException {
    return Operation.of(stripe.v1().refunds().create(params, options));
  }

  /** An error can name only the payment to refund, whose status says nothing about the refund. */
  @Override
  public Optional<Operation> operationIn(StripeError error, UUID providerKey) {
    return Optional.empty();
  }

  @Override
  public boolean caused(Operation operation, UUID providerKey) {
    return operation.names(Kind.REFUND, providerKey);
  }

  @Override
  public Operation retrieve(StripeClient stripe, String id, RequestOptions options)
      throws StripeException {
    return Operation.of(stripe.v1().refunds().retrieve(id, options));
  }

  @Override
  public Optional<Listing> list(StripeClient stripe, RequestOptions options) {
    if (params.getPaymentIntent() == null && params.getCharge() == null) {
      return Optional.empty();
    }
    var list =
        RefundListParams.builder()
            .setPaymentIntent(params.getPaymentIntent())
            .setCharge(params.getCharge())
            .setLimit(PAGE_SIZE);
    return Optional.of(after -> {
      var page = stripe.v1().refunds().list(list.setStartingAfter(after).build(), options);
      return new Page(page.getData().stream().map(Operation::of).toList(), page.getHasMore());
    });
  }
}
