package dev.handofffence.stripe;

import com.google.errorprone.annotations.CheckReturnValue;
import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import dev.handofffence.ProviderSafety;
import dev.handofffence.Provisional;
import dev.handofffence.WorkContract;
import java.time.Duration;
import java.util.function.Consumer;
import okhttp3.OkHttpClient;

/**
 * One Stripe account, and the {@linkplain StripeAdapters adapters} that use it. Thread-safe; create
 * it once, because it has a pool of connections.
 *
 * <pre>{@code
 * static final WorkContract<Charge, String> CHARGE = StripeAccount.contract("charge", Charge.class);
 *
 * WorkDefinition.of(CHARGE)
 *     .authorize((tx, job) -> orders.mayCharge(job.key()))
 *     .sendWith(stripe.payment(charge -> PaymentIntentCreateParams.builder()
 *         .setAmount(charge.cents()).setCurrency("usd")
 *         .setCustomer(charge.customer()).setPaymentMethod(charge.method())));
 * }</pre>
 */
@Provisional
public sealed interface StripeAccount extends StripeAdapters permits DefaultStripeAccount {

  /**
   * Creates an account with the default settings. Sends no request.
   *
   * <p>An idempotency key is valid only in one account, so each attempt records the account's ID as
   * part of its destination. Before its first request, an adapter asks Stripe whether the API key
   * belongs to that account, and sends nothing if it does not.
   *
   * @param id the account's ID, which starts with {@code acct_}
   * @param apiKey a secret key, or a restricted key that can write PaymentIntents and refunds and
   *     read charges and disputes. If it cannot read its account, the ID is not verified. The
   *     {@code rkcs_test_} key of a Stripe CLI sandbox counts as a restricted key.
   * @return the account
   * @throws FenceException {@link Problem#INVALID_REQUEST} if the ID or key is malformed, or
   *     stripe-java is older than 30
   */
  static StripeAccount of(String id, String apiKey) {
    return DefaultStripeAccount.of(id, apiKey);
  }

  /**
   * Creates the contract of a Stripe job. It is {@link ProviderSafety#PROVIDER_KEYED}, belongs to
   * the provider {@code stripe}, and has Stripe's idempotency window of 24 hours.
   *
   * @param <P> the payload type
   * @param name the contract name, as for {@link WorkContract#of(String, Class, Class,
   *     ProviderSafety)}
   * @param payload the payload class
   * @return the contract; its result is the ID of the PaymentIntent or refund
   * @throws FenceException {@link Problem#INVALID_REQUEST} if the name is invalid
   */
  static <P> WorkContract<P, String> contract(String name, Class<P> payload) {
    return DefaultStripeAccount.contract(name, payload);
  }

  /**
   * Sets the address of the API, for example to that of a {@code FakeStripe}. Default: {@code
   * https://api.stripe.com}.
   *
   * @param url an HTTP or HTTPS URL
   * @return a copy with this setting
   * @throws FenceException {@link Problem#INVALID_REQUEST} if the URL is invalid
   */
  @CheckReturnValue
  StripeAccount url(String url);

  /**
   * Sets the time limit of a request, including its response. Default: 80 seconds.
   *
   * @param timeout 1 ms to 1 hour
   * @return a copy with this setting
   * @throws FenceException {@link Problem#INVALID_REQUEST} if the value is out of range
   */
  @CheckReturnValue
  StripeAccount timeout(Duration timeout);

  /**
   * Sets the HTTP client, for example to use a proxy. The account uses a copy that calls the {@link
   * dev.handofffence.SendCheck} before each request, follows no redirects and has no read or write
   * timeout. Default: a client with a connect timeout of 5 seconds and the JVM's proxy settings.
   *
   * @param http the client
   * @return a copy with this setting
   */
  @CheckReturnValue
  StripeAccount httpClient(OkHttpClient http);

  /**
   * Adds a listener for payments and card holds that wait for the customer, usually to
   * authenticate. Create the adapters and the {@link StripeWebhook} with the returned account.
   * Default: none.
   *
   * <p>The listener is called for Stripe's event, and by every lookup that finds the payment
   * waiting. A pending job is looked up daily, so the listener is called within a day even if no
   * event arrives. It can also be called after the payment has finished. To ask the customer only
   * once, enqueue a job whose key is the ID of the PaymentIntent.
   *
   * @param listener must be thread-safe; if it throws, the event or lookup fails and is repeated
   * @return a copy with this setting
   */
  @CheckReturnValue
  StripeAccount onCustomerAction(Consumer<? super CustomerAction> listener);
}
