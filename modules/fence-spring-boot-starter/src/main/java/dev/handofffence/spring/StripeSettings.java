package dev.handofffence.spring;

import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * Settings of fence-stripe.
 *
 * @param account ID of the Stripe account, which starts with acct_. Required with an API key.
 * @param apiKey Secret or restricted API key. If unset, there is no StripeAccount bean.
 * @param url Address of the API. Defaults to Stripe's.
 * @param timeout Time limit of a request. Defaults to 80 s.
 * @param webhookSecret Signing secret of the webhook endpoint. If unset, there is no endpoint.
 * @param webhookPath Path of the webhook endpoint.
 */
record StripeSettings(
    @Nullable String account,
    @Nullable String apiKey,
    @Nullable String url,
    @Nullable Duration timeout,
    @Nullable String webhookSecret,
    @DefaultValue("/stripe/webhook") String webhookPath) {

  @Override
  public String toString() {
    return "StripeSettings[url=" + url + ", webhookPath=" + webhookPath + "]";
  }
}
