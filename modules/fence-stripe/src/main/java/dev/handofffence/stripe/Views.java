package dev.handofffence.stripe;

import java.util.Map;

/** The records behind the public interfaces of the same names. */
final class Views {

  private Views() {}

  record Created(String id, String status, long amount, Map<String, String> params)
      implements FakeStripe.Created {}

  record Event(String body, String signature) implements FakeStripe.Event {}

  record Response(int status, String body) implements StripeWebhook.Response {}
}
