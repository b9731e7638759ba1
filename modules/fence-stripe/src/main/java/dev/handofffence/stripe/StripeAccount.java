package dev.handofffence.stripe;

import static java.util.Objects.requireNonNull;

import com.stripe.net.RequestOptions;
import com.stripe.param.PaymentIntentCreateParams;
import com.stripe.param.RefundCreateParams;
import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import dev.handofffence.Provider;
import dev.handofffence.ProviderAdapter;
import dev.handofffence.ProviderSafety;
import dev.handofffence.WorkContract;
import java.net.URI;
import java.net.http.HttpClient;
import java.time.Duration;
import java.util.function.Function;

/**
 * Creates the adapters that charge and refund through one Stripe account. Immutable and
 * thread-safe; create it once, because it has a pool of connections.
 *
 * <pre>{@code
 * static final WorkContract<Charge, String> CHARGE = StripeAccount.contract("charge", Charge.class);
 *
 * WorkDefinition.of(CHARGE)
 *     .authorize((tx, work) -> orders.mayCharge(work.key()))
 *     .sendWith(stripe.payment(charge -> PaymentIntentCreateParams.builder()
 *         .setAmount(charge.cents()).setCurrency("usd")
 *         .setCustomer(charge.customer()).setPaymentMethod(charge.method())));
 * }</pre>
 *
 * <p>An adapter sends one request per attempt, with the provider key as its idempotency key and as
 * metadata. It runs the send check before it writes the request body, maps Stripe's response to an
 * exit, and includes a reconciler. The job's result and reference are the ID of the PaymentIntent
 * or refund. Report Stripe's events with {@link StripeWebhook}.
 */
public final class StripeAccount {

  /** Stripe keeps an idempotency key for at least this long. */
  static final Duration KEY_LIFETIME = Duration.ofHours(24);

  /** Stripe may create the object of a request after it has answered with a server error. */
  static final Duration NOT_FOUND_DELAY = Duration.ofHours(1);

  private final String apiKey;
  private final String url;
  private final Duration timeout;
  private final HttpClient http;

  private StripeAccount(String apiKey, String url, Duration timeout, HttpClient http) {
    this.apiKey = apiKey;
    this.url = url;
    this.timeout = timeout;
    this.http = http;
  }

  /**
   * Creates an account with the default settings. Sends no request.
   *
   * @param apiKey a secret key, or a restricted key that can read and write PaymentIntents and
   *     refunds
   * @return the account
   * @throws FenceException DUR100 if the key is empty or contains whitespace or control characters
   */
  public static StripeAccount of(String apiKey) {
    if (!requireNonNull(apiKey, "apiKey").matches("\\p{Graph}+")) {
      throw invalid("apiKey must not be empty or contain whitespace");
    }
    return new StripeAccount(
        apiKey,
        "https://api.stripe.com",
        Duration.ofSeconds(80),
        HttpClient.newBuilder().connectTimeout(Duration.ofSeconds(5)).build());
  }

  /**
   * Creates the contract of a payment or refund job. It is {@link ProviderSafety#PROVIDER_KEYED},
   * belongs to the provider {@code stripe}, and waits one hour before a lookup that finds nothing
   * counts as proof.
   *
   * @param <P> the payload type
   * @param name the contract name, as for {@link WorkContract#of(String, Class, Class,
   *     ProviderSafety)}
   * @param payload the payload class
   * @return the contract; its result is the ID of the PaymentIntent or refund
   * @throws FenceException DUR100 if the name is invalid
   */
  public static <P> WorkContract<P, String> contract(String name, Class<P> payload) {
    return WorkContract.of(name, payload, String.class, ProviderSafety.PROVIDER_KEYED)
        .provider(Provider.named("stripe"))
        .notFoundDelay(NOT_FOUND_DELAY);
  }

  /**
   * Sets the address of the API, for example to that of a {@link FakeStripe}. Default: {@code
   * https://api.stripe.com}.
   *
   * @param url an HTTP or HTTPS URL
   * @return a copy with this setting
   * @throws FenceException DUR100 if the URL is invalid
   */
  public StripeAccount url(String url) {
    if (!isHttpUrl(requireNonNull(url, "url"))) {
      throw invalid("url must be an HTTP or HTTPS URL, such as https://api.stripe.com");
    }
    return new StripeAccount(apiKey, url.replaceFirst("/$", ""), timeout, http);
  }

  /**
   * Sets the time limit of a request, including its response. Default: 80 seconds.
   *
   * @param timeout 1 ms to 1 hour
   * @return a copy with this setting
   * @throws FenceException DUR100 if the value is out of range
   */
  public StripeAccount timeout(Duration timeout) {
    if (timeout.compareTo(Duration.ofMillis(1)) < 0 || timeout.compareTo(Duration.ofHours(1)) > 0) {
      throw invalid("timeout must be between 1 ms and 1 hour, but was " + timeout);
    }
    return new StripeAccount(apiKey, url, timeout, http);
  }

  /**
   * Sets the HTTP client, for example to use a proxy. Default: a client with a connect timeout of 5
   * seconds and the JVM's proxy settings.
   *
   * @param http the client; it must not follow redirects
   * @return a copy with this setting
   * @throws FenceException DUR100 if the client follows redirects
   */
  public StripeAccount httpClient(HttpClient http) {
    if (http.followRedirects() != HttpClient.Redirect.NEVER) {
      throw invalid("the HTTP client must not follow redirects");
    }
    return new StripeAccount(apiKey, url, timeout, http);
  }

  /**
   * Returns an adapter that creates and confirms a PaymentIntent. It sets {@code confirm}, and
   * {@code off_session} unless you set that.
   *
   * @param <P> the payload type
   * @param params returns a new builder with the amount, currency, customer and payment method.
   *     Take every value from the payload, because each attempt must send the same parameters.
   *     Without a customer, the reconciler can find a payment but cannot rule one out.
   * @return the adapter, for a contract from {@link #contract}
   */
  public <P> ProviderAdapter<P, String> payment(
      Function<P, PaymentIntentCreateParams.Builder> params) {
    requireNonNull(params, "params");
    return new StripeAdapter<>(
        this, (payload, metadata) -> PaymentRequest.of(params.apply(payload), metadata), "");
  }

  /**
   * Returns an adapter that creates a refund.
   *
   * @param <P> the payload type
   * @param params returns a new builder with the PaymentIntent or charge, and an amount for a
   *     partial refund. Take every value from the payload.
   * @return the adapter, for a contract from {@link #contract}
   */
  public <P> ProviderAdapter<P, String> refund(Function<P, RefundCreateParams.Builder> params) {
    requireNonNull(params, "params");
    return new StripeAdapter<>(
        this,
        (payload, metadata) ->
            new RefundRequest(params.apply(payload).putAllMetadata(metadata).build()),
        "");
  }

  Transport transport() {
    return new Transport(http, timeout);
  }

  /** The SDK must not retry: a repeated request needs a new handoff. */
  RequestOptions.RequestOptionsBuilder options() {
    return RequestOptions.builder().setApiKey(apiKey).setBaseUrl(url).setMaxNetworkRetries(0);
  }

  static FenceException invalid(String message) {
    return new FenceException(Problem.INVALID_REQUEST, message);
  }

  private static boolean isHttpUrl(String url) {
    try {
      return url.matches("https?://.+") && URI.create(url).getHost() != null;
    } catch (IllegalArgumentException e) {
      return false;
    }
  }
}
