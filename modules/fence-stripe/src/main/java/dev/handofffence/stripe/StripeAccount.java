package dev.handofffence.stripe;

import static java.util.Objects.requireNonNull;

import com.stripe.exception.PermissionException;
import com.stripe.exception.StripeException;
import com.stripe.net.RequestOptions;
import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import dev.handofffence.Provider;
import dev.handofffence.ProviderSafety;
import dev.handofffence.WorkContract;
import java.net.URI;
import java.time.Duration;
import java.util.Optional;
import okhttp3.OkHttpClient;

/**
 * One Stripe account, and the {@linkplain StripeAdapters adapters} that use it. Thread-safe; create
 * it once, because it has a pool of connections.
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
 */
public final class StripeAccount extends StripeAdapters {

  /** Stripe keeps a key at least this long (https://docs.stripe.com/api/idempotent_requests). */
  static final Duration KEY_LIFETIME = Duration.ofHours(24);

  /**
   * Stripe may create the object of a request after it has answered with a server error
   * (https://docs.stripe.com/error-low-level#server-errors). It names no time limit, so the hour is
   * this module's choice.
   */
  static final Duration LOOKUP_DELAY = Duration.ofHours(1);

  private static final System.Logger LOG = System.getLogger(StripeAccount.class.getName());

  private final String id;
  private final String apiKey;
  private final String url;
  private final Duration timeout;
  private final OkHttpClient http;
  private volatile boolean isKeyVerified;

  private StripeAccount(String id, String apiKey, String url, Duration timeout, OkHttpClient http) {
    this.id = id;
    this.apiKey = apiKey;
    this.url = url;
    this.timeout = timeout;
    this.http = http;
  }

  /**
   * Creates an account with the default settings. Sends no request.
   *
   * <p>An idempotency key is valid only in one account, so each request records the ID. Before its
   * first request, an adapter asks Stripe whether the API key belongs to that account, and sends
   * nothing if it does not.
   *
   * @param id the account's ID, which starts with {@code acct_}
   * @param apiKey a secret key, or a restricted key that can write PaymentIntents and refunds and
   *     read charges. If it cannot read its account, the ID is not verified.
   * @return the account
   * @throws FenceException DUR100 if the ID or key is malformed, or stripe-java is older than 30
   */
  public static StripeAccount of(String id, String apiKey) {
    SdkVersion.check();
    if (!requireNonNull(id, "id").matches("acct_\\w{1,100}")) {
      throw invalid("id must be the ID of the Stripe account, which starts with acct_");
    } else if (!requireNonNull(apiKey, "apiKey").matches("[sr]k_(live|test)_\\p{Graph}+")) {
      throw invalid(
          "apiKey must start with sk_live_, sk_test_, rk_live_ or rk_test_, and contain no whitespace");
    }
    var http = new OkHttpClient.Builder().connectTimeout(Duration.ofSeconds(5));
    return new StripeAccount(
        id, apiKey, "https://api.stripe.com", Duration.ofSeconds(80), Transport.configure(http));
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
   * @throws FenceException DUR100 if the name is invalid
   */
  public static <P> WorkContract<P, String> contract(String name, Class<P> payload) {
    return WorkContract.of(name, payload, String.class, ProviderSafety.PROVIDER_KEYED)
        .provider(Provider.named("stripe"))
        .idempotencyWindow(KEY_LIFETIME);
  }

  /**
   * Sets the address of the API, for example to that of a {@code FakeStripe}. Default: {@code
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
    return new StripeAccount(id, apiKey, url.replaceFirst("/$", ""), timeout, http);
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
    return new StripeAccount(id, apiKey, url, timeout, http);
  }

  /**
   * Sets the HTTP client, for example to use a proxy. The account uses a copy that has the send
   * check, follows no redirects and has no read or write timeout. Default: a client with a connect
   * timeout of 5 seconds and the JVM's proxy settings.
   *
   * @param http the client
   * @return a copy with this setting
   */
  public StripeAccount httpClient(OkHttpClient http) {
    return new StripeAccount(id, apiKey, url, timeout, Transport.configure(http.newBuilder()));
  }

  @Override
  Optional<StripeAccount> find(String scope) {
    return Optional.of(this);
  }

  boolean isLive() {
    return apiKey.startsWith("live_", 3);
  }

  /** An account has the same ID in test mode, but none of the same objects. */
  String name() {
    return isLive() ? id : id + ":test";
  }

  /** Asks Stripe until it has answered once. */
  void verifyKey() throws StripeException {
    if (isKeyVerified) {
      return;
    }
    try {
      String owner =
          transport().client().v1().accounts().retrieveCurrent(options().build()).getId();
      if (!id.equals(owner)) {
        throw invalid("the API key belongs to %s, but the account's ID is %s".formatted(owner, id));
      }
    } catch (PermissionException e) {
      if (!apiKey.startsWith("rk_")) {
        throw e;
      }
      LOG.log(
          System.Logger.Level.WARNING,
          "The key of {0} cannot read its account, so that ID is not verified",
          id);
    }
    isKeyVerified = true;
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
