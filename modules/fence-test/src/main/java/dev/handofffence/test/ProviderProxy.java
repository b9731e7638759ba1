package dev.handofffence.test;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.function.Predicate;

/**
 * An HTTP proxy between your real client and your own stub of the provider, such as WireMock. It
 * can lose, fail or delay a response after the stub has received the request, which reveals whether
 * the client repeats requests by itself (protocol section 8). Thread-safe.
 *
 * <pre>{@code
 * try (ProviderProxy bank = ProviderProxy.to(wireMock.baseUrl())) {
 *   worker.register(Transfers.definition(bank.url()));
 *   worker.verifyFailureModes(TRANSFER.request("order-1", 1999L), bank);
 * }
 * }</pre>
 *
 * <p>The proxy assumes that every request has an effect, unless it is {@linkplain #exempt exempt}
 * or has a safe method, such as {@code GET}, and is not {@linkplain #include included}. Those
 * requests are forwarded without faults. Methods such as {@link #dropResponse()} each schedule one
 * fault, and these apply to successive requests.
 *
 * <p>The proxy accepts plain HTTP/1.1 on the loopback address. It cannot reveal a retry that only
 * TLS, HTTP/2, a TCP reset or one of the provider's own error codes causes.
 */
public sealed interface ProviderProxy extends AutoCloseable permits DefaultProviderProxy {

  /**
   * Starts a proxy on a free port.
   *
   * @param stubUrl the stub's base URL, such as {@code http://localhost:8089}
   * @return a running proxy, which the caller must close
   * @throws IllegalArgumentException if this is not an HTTP or HTTPS URL, or if it has a query
   * @throws java.io.UncheckedIOException if no port can be opened
   */
  static ProviderProxy to(String stubUrl) {
    return new DefaultProviderProxy(new Stub(stubUrl));
  }

  /**
   * Returns the base URL to give to the client instead of the stub's.
   *
   * @return a URL without a trailing slash
   */
  String url();

  /**
   * Sets where the provider expects the idempotency key of a {@code PROVIDER_KEYED} contract.
   * Default: the header {@code Idempotency-Key}.
   *
   * @param key extracts the key, as in {@code request -> request.header("PayPal-Request-Id")}
   * @return this proxy
   */
  @CanIgnoreReturnValue
  ProviderProxy idempotencyKey(Function<Request, Optional<String>> key);

  /**
   * Exempts requests that cannot cause the job's effect, such as those for an access token. Each
   * call adds to the earlier exemptions.
   *
   * @param requests selects the requests, as in {@code request -> request.path().equals("/token")}
   * @return this proxy
   */
  @CanIgnoreReturnValue
  ProviderProxy exempt(Predicate<Request> requests);

  /**
   * Includes requests that cause the job's effect although their method is safe, such as a {@code
   * GET} that sends a text message. Each call adds to the earlier ones. An {@linkplain #exempt
   * exemption} takes precedence.
   *
   * @param requests selects the requests, as in {@code request ->
   *     request.path().equals("/sendsms")}
   * @return this proxy
   */
  @CanIgnoreReturnValue
  ProviderProxy include(Predicate<Request> requests);

  /**
   * Sets how long {@link TestWorker#verifyFailureModes} withholds a response to make the client
   * time out. The wait ends as soon as the attempt does, so a shorter timeout in the client makes
   * the test faster. A client that is still waiting after this time fails the test. Default: 200
   * seconds, which exceeds the three minutes of Apache HttpClient 5.
   *
   * @param delay an amount of real time that exceeds the client's timeout, or zero to skip this
   *     scenario
   * @return this proxy
   * @throws IllegalArgumentException if the delay is negative
   */
  @CanIgnoreReturnValue
  ProviderProxy maxDelay(Duration delay);

  /**
   * Sets the body of the errors that the proxy injects. Default: an empty JSON object. Many SDKs
   * cannot parse that, and throw another exception than the one that your {@code ifThrown} maps.
   *
   * @param contentType the media type, such as {@code application/json}
   * @param body returns what the provider sends with a given HTTP status; it is encoded as UTF-8
   * @return this proxy
   */
  @CanIgnoreReturnValue
  ProviderProxy errorBody(String contentType, IntFunction<String> body);

  /**
   * Registers a response with which the provider declines a request. {@link
   * TestWorker#verifyFailureModes} sends it without calling the stub, and fails if the executor
   * reports a success. Each call adds one scenario.
   *
   * @param status the HTTP status, which is 200 for some providers
   * @param contentType the media type, such as {@code application/json}
   * @param body the body, which is encoded as UTF-8
   * @return this proxy
   * @throws IllegalArgumentException if the status is not between 200 and 599
   */
  @CanIgnoreReturnValue
  ProviderProxy mayDecline(int status, String contentType, String body);

  /** Forwards the next request, and then closes the client's connection without a response. */
  void dropResponse();

  /**
   * Forwards the next request, and replaces the stub's response with an error.
   *
   * @param status the HTTP status; the body comes from {@link #errorBody}
   * @throws IllegalArgumentException if the status is not between 400 and 599
   */
  void failAfter(int status);

  /**
   * Forwards the next request, and delays the stub's response.
   *
   * @param delay an amount of real time, which {@link TestWorker#advance} does not shorten
   * @throws IllegalArgumentException if the delay is negative
   */
  void delayResponse(Duration delay);

  /**
   * Returns the requests that the proxy has received and assumes to have an effect.
   *
   * @return an immutable list, in order of arrival
   */
  List<Request> requests();

  /** Stops the proxy and closes its clients' connections. The stub keeps running. */
  @Override
  void close();

  /** A request that the proxy has received. */
  sealed interface Request permits ProxiedRequest {

    /**
     * Returns the method.
     *
     * @return a name such as {@code POST}
     */
    String method();

    /**
     * Returns the path as the client sent it.
     *
     * @return the encoded path, without the query
     */
    String path();

    /**
     * Returns the query as the client sent it.
     *
     * @return the encoded text after the question mark, if there is one
     */
    Optional<String> query();

    /**
     * Returns a header.
     *
     * @param name the name, in any case
     * @return the first value, if there is one
     */
    Optional<String> header(String name);

    /**
     * Returns the body.
     *
     * @return the body decoded as UTF-8, or an empty string
     */
    String body();
  }
}
