package dev.handofffence.stripe;

import com.stripe.StripeClient;
import com.stripe.exception.StripeException;
import com.stripe.model.StripeError;
import com.stripe.net.RequestOptions;
import com.stripe.param.PaymentIntentCreateParams;
import com.stripe.param.PaymentIntentListParams;
import com.stripe.param.PaymentIntentSearchParams;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** A request that creates and confirms a PaymentIntent. */
record PaymentRequest(PaymentIntentCreateParams params) implements Request {

  static PaymentRequest of(PaymentIntentCreateParams.Builder params, Map<String, String> metadata) {
    if (params.build().getOffSession() == null) {
      params.setOffSession(true);
    }
    return new PaymentRequest(params.setConfirm(true).putAllMetadata(metadata).build());
  }

  @Override
  public Operation create(StripeClient stripe, RequestOptions options) throws StripeException {
    return Operation.of(stripe.v1().paymentIntents().create(params, options));
  }

  @Override
  public Optional<Operation> operationIn(StripeError error) {
    return Optional.ofNullable(error.getPaymentIntent()).map(Operation::of);
  }

  @Override
  public Operation retrieve(StripeClient stripe, String id, RequestOptions options)
      throws StripeException {
    return Operation.of(stripe.v1().paymentIntents().retrieve(id, options));
  }

  @Override
  public List<Operation> search(StripeClient stripe, UUID providerKey, RequestOptions options)
      throws StripeException {
    var search =
        PaymentIntentSearchParams.builder()
            .setQuery("metadata['" + Operation.PROVIDER_KEY + "']:'" + providerKey + "'")
            .setLimit(PAGE_SIZE)
            .build();
    return stripe.v1().paymentIntents().search(search, options).getData().stream()
        .map(Operation::of)
        .toList();
  }

  @Override
  public boolean canList() {
    return params.getCustomer() != null && !params.getCustomer().isEmpty();
  }

  @Override
  public Page list(StripeClient stripe, @Nullable String after, RequestOptions options)
      throws StripeException {
    var list =
        PaymentIntentListParams.builder()
            .setCustomer(params.getCustomer())
            .setStartingAfter(after)
            .setLimit(PAGE_SIZE)
            .build();
    var page = stripe.v1().paymentIntents().list(list, options);
    return new Page(page.getData().stream().map(Operation::of).toList(), page.getHasMore());
  }
}
