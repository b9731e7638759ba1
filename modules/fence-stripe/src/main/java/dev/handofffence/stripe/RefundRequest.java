package dev.handofffence.stripe;

import com.stripe.StripeClient;
import com.stripe.exception.StripeException;
import com.stripe.model.StripeError;
import com.stripe.net.RequestOptions;
import com.stripe.param.RefundCreateParams;
import com.stripe.param.RefundListParams;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** A request that creates a refund. */
record RefundRequest(RefundCreateParams params) implements Request {

  @Override
  public Operation create(StripeClient stripe, RequestOptions options) throws StripeException {
    return Operation.of(stripe.v1().refunds().create(params, options));
  }

  /** An error can name only the payment to refund, whose status says nothing about the refund. */
  @Override
  public Optional<Operation> operationIn(StripeError error) {
    return Optional.empty();
  }

  @Override
  public Operation retrieve(StripeClient stripe, String id, RequestOptions options)
      throws StripeException {
    return Operation.of(stripe.v1().refunds().retrieve(id, options));
  }

  /** Stripe has no search for refunds. */
  @Override
  public List<Operation> search(StripeClient stripe, UUID providerKey, RequestOptions options) {
    return List.of();
  }

  @Override
  public boolean canList() {
    return params.getPaymentIntent() != null || params.getCharge() != null;
  }

  @Override
  public Page list(StripeClient stripe, @Nullable String after, RequestOptions options)
      throws StripeException {
    var list =
        RefundListParams.builder()
            .setPaymentIntent(params.getPaymentIntent())
            .setCharge(params.getCharge())
            .setStartingAfter(after)
            .setLimit(PAGE_SIZE)
            .build();
    var page = stripe.v1().refunds().list(list, options);
    return new Page(page.getData().stream().map(Operation::of).toList(), page.getHasMore());
  }
}
