package dev.handofffence.stripe;

import java.util.Map;

/** The records behind the public interfaces of the same names. */
final class Views {

  private Views() {}

  record Response(int status, String body) implements StripeWebhook.Response {}

  record CustomerAction(
      String scope, String contract, String paymentIntent, Map<String, String> metadata)
      implements dev.handofffence.stripe.CustomerAction {

    @Override
    public String toString() {
      return "CustomerAction[" + contract + "]";
    }
  }
}
