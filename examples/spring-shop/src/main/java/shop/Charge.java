package shop;

import com.stripe.param.PaymentIntentCreateParams;
import java.util.UUID;

/** The payload of a charge job. It holds every request parameter, so retries are identical. */
record Charge(UUID orderId, int customerId, String stripeCustomer, String method, long cents) {

  PaymentIntentCreateParams toParams(UUID providerKey) {
    return PaymentIntentCreateParams.builder()
        .setAmount(cents)
        .setCurrency("usd")
        .setCustomer(stripeCustomer)
        .setPaymentMethod(method)
        .setConfirm(true)
        .setOffSession(true)
        .putMetadata("order", orderId.toString())
        .putMetadata("provider_key", providerKey.toString())
        .build();
  }
}
