package dev.handofffence.stripe;

import com.stripe.StripeClient;
import com.stripe.exception.StripeException;
import com.stripe.model.StripeError;
import com.stripe.net.RequestOptions;
import com.stripe.param.PaymentIntentCreateParams;
import com.stripe.param.PaymentIntentListParams;
import com.stripe.param.PaymentIntentSearchParams;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;

/**
 * A request that creates and confirms a PaymentIntent, for a payment or for a hold on the
 * customer's funds that is captured later.
 */
record PaymentRequest(PaymentIntentCreateParams params) implements Request {

  static PaymentRequest of(
      Kind kind, PaymentIntentCreateParams.Builder params, Map<String, String> metadata) {
    var manual = PaymentIntentCreateParams.CaptureMethod.MANUAL;
    if (kind == Kind.HOLD) {
      params.setCaptureMethod(manual);
    } else if (params.build().getCaptureMethod() == manual) {
      throw DefaultStripeAccount.invalid(
          "a payment cannot have manual capture; use hold(..) and capture(..)");
    }
    // Refuse a payment with the customer present. That customer could try again after a decline,
    // and a later lookup could not tell that the decline is not final.
    if (Boolean.FALSE.equals(params.build().getOffSession())) {
      throw DefaultStripeAccount.invalid(
          "a job cannot make an on-session payment; leave off_session unset");
    } else if (params.build().getOffSession() == null) {
      params.setOffSession(true);
    }
    return new PaymentRequest(params.setConfirm(true).putAllMetadata(metadata).build());
  }

  @Override
  public Operation send(StripeClient stripe, RequestOptions options) throws StripeException {
    return Operation.of(stripe.v1().paymentIntents().create(params, options));
  }

  @Override
  public Optional<Operation> operationIn(StripeError error, UUID providerKey) {
    return Optional.ofNullable(error.getPaymentIntent()).map(Operation::of);
  }

  @Override
  public boolean caused(Operation operation, UUID providerKey) {
    // This also works for a hold, which uses the same metadata keys as a payment.
    return operation.names(Kind.PAYMENT, providerKey);
  }

  @Override
  public Operation retrieve(StripeClient stripe, String id, RequestOptions options)
      throws StripeException {
    return Operation.of(stripe.v1().paymentIntents().retrieve(id, options));
  }

  @Override
  public Optional<Listing> list(StripeClient stripe, RequestOptions options) {
    // A lookup lists the customer's payments to find this one. A payment without a customer has no
    // such list, and is left to search(), whose results can lag behind.
    if (params.getCustomer() == null || params.getCustomer().isEmpty()) {
      return Optional.empty();
    }
    var list =
        PaymentIntentListParams.builder().setCustomer(params.getCustomer()).setLimit(PAGE_SIZE);
    return Optional.of(after -> {
      var page = stripe.v1().paymentIntents().list(list.setStartingAfter(after).build(), options);
      return new Page(page.getData().stream().map(Operation::of).toList(), page.getHasMore());
    });
  }

  @Override
  public Optional<Listing> search(StripeClient stripe, UUID providerKey, RequestOptions options) {
    var search =
        PaymentIntentSearchParams.builder()
            .setQuery("metadata['" + Kind.PAYMENT.providerKey + "']:'" + providerKey + "'")
            .setLimit(PAGE_SIZE)
            .build();
    return Optional.of(after -> {
      // Only the first page is read. The query matches just the payments of one job.
      var page = stripe.v1().paymentIntents().search(search, options);
      return new Page(page.getData().stream().map(Operation::of).toList(), false);
    });
  }
}
