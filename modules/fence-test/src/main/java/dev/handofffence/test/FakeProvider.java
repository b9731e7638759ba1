package dev.handofffence.test;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A fake external service that records calls and fails on demand. Methods such as {@link
 * #dropResponse()} each schedule one failure. These failures apply to successive calls, in order.
 * Thread-safe.
 *
 * <p>Like a payment API, a provider created with {@link #returning} deduplicates calls by
 * idempotency key. In this class, "key" always means the idempotency key. If a call repeats a key
 * with the same parameters, the provider replays the first response or error. If the parameters
 * differ, the call throws. The provider forgets keys after 24 hours of simulated time.
 *
 * <pre>{@code
 * FakeProvider<String> bank = FakeProvider.returning(() -> "ch_1");
 * worker.register(ChargeCard.definition((key, charge) -> bank.callWith(key, charge)));
 * bank.dropResponse();
 * }</pre>
 *
 * @param <R> the response type, or {@code Void} for none
 */
public sealed interface FakeProvider<R extends @Nullable Object> permits DefaultFakeProvider {

  /**
   * Creates a provider that deduplicates by key. A repeated key returns the original response.
   *
   * @param <R> the response type
   * @param response supplies the response for each new key
   * @return a new provider
   */
  static <R extends @Nullable Object> FakeProvider<R> returning(Supplier<? extends R> response) {
    return new DefaultFakeProvider<>(response, true);
  }

  /**
   * Creates a provider that applies an effect on every call, even for a repeated key.
   *
   * @param <R> the response type
   * @param response supplies the response for each call
   * @return a new provider
   */
  static <R extends @Nullable Object> FakeProvider<R> unkeyed(Supplier<? extends R> response) {
    return new DefaultFakeProvider<>(response, false);
  }

  /**
   * Simulates a request, applying the next scheduled failure if there is one. Call this instead of
   * the real client.
   *
   * @param key the idempotency key, which is the job's {@code providerKey()}
   * @return the response
   */
  R call(UUID key);

  /**
   * Simulates a request whose parameters must be the same whenever its key is repeated.
   *
   * @param key the idempotency key, which is the job's {@code providerKey()}
   * @param parameters an immutable value or an array, compared with {@link Objects#deepEquals}
   * @return the response
   * @throws IllegalArgumentException if the provider remembers the key with other parameters
   */
  R callWith(UUID key, Object parameters);

  /**
   * Simulates a request without an idempotency key, such as sending an email. It is never
   * deduplicated, and appears as the nil UUID in {@link #calls} and {@link #effects}.
   *
   * @return the response
   */
  R call();

  /**
   * Simulates one request that carries several operations, such as the bank file of {@code
   * sendBatch}. Each key appears in {@link #calls} and {@link #effects}. A scheduled failure
   * applies to the whole request.
   *
   * <p>Let the provider give each operation its own ID, so that {@link
   * TestWorker#verifyFailureModes} can tell whose answer a job has got. That method also leaves one
   * response out, and answers only the first key with a {@linkplain #mayDecline decline}. A decline
   * that throws refuses the whole request.
   *
   * @param keys the {@code providerKey()} of each job in the request
   * @return the response for each key. They are in reverse order, because a provider rarely
   *     promises an order.
   * @throws IllegalArgumentException if there is no key
   */
  Map<UUID, R> callAll(List<UUID> keys);

  /**
   * Sets how long the provider remembers a key after its first use. Default: 24 hours.
   *
   * @param lifetime the period that the real provider documents
   * @return this provider
   * @throws IllegalArgumentException if the lifetime is not positive
   */
  @CanIgnoreReturnValue
  FakeProvider<R> keyLifetime(Duration lifetime);

  /**
   * Advances the provider's clock, so that keys can expire. {@link TestWorker#advance} does this
   * automatically for a provider that has been called on an executor's thread.
   *
   * @param time the amount of time to simulate
   * @throws IllegalArgumentException if the time is negative
   */
  void advance(Duration time);

  /**
   * Makes the next call fail without an effect, like a declined card. Later calls with the same key
   * get the same error until the key expires. However, if the next call repeats a key that the
   * provider remembers, that call gets the stored response, and {@code error} is discarded.
   *
   * @param error the checked or unchecked exception to throw
   */
  void reject(Exception error);

  /**
   * Makes the next call apply its effect and fail, like an HTTP 500 after a charge. As with {@link
   * #reject}, later calls with the same key get the same error, so a retry cannot learn the
   * outcome.
   *
   * @param error the checked or unchecked exception to throw
   */
  void failAfter(Exception error);

  /**
   * Returns the calls that reached the provider, including duplicates.
   *
   * @return an immutable list of keys, in call order
   */
  List<UUID> calls();

  /**
   * Returns the calls that had an effect.
   *
   * @return an immutable list of keys, in call order
   */
  List<UUID> effects();

  /**
   * Returns the responses to the calls that had an effect under a key, even if they were lost.
   * Answer a reconciler's search from them.
   *
   * @param key the job's {@code providerKey()}
   * @return an immutable list, in call order
   */
  List<R> effectsOf(UUID key);

  /**
   * Makes the next call fail before it reaches the provider.
   *
   * @param failure the checked or unchecked exception to throw
   */
  void failBefore(Exception failure);

  /** Makes the next call apply its effect and then throw {@link IllegalStateException}. */
  void dropResponse();

  /**
   * Makes the next call apply its effect and then fail.
   *
   * @param failure the checked or unchecked exception to throw
   */
  void dropResponse(Exception failure);

  /**
   * Simulates a slow response by running an action during the next call, after the effect and
   * before the call returns.
   *
   * @param action runs on the calling thread, for example to {@linkplain TestWorker#advance advance
   *     time}
   */
  void duringNextCall(Runnable action);

  /**
   * Registers an exception, such as a timeout, that the real provider's client can throw and that
   * leaves the outcome ambiguous. {@link TestWorker#verifyFailureModes} tests the executor twice
   * with this exception: the provider throws it once before the effect and once after. Common JDK
   * exceptions are always tested in this way.
   *
   * @param failure creates the exception
   * @return this provider
   */
  @CanIgnoreReturnValue
  FakeProvider<R> mayThrow(Supplier<? extends Exception> failure);

  /**
   * Registers what the real provider's client does when a request is declined. {@link
   * TestWorker#verifyFailureModes} answers a call in this way without applying the effect, and
   * fails if the executor reports a success. Each call adds one scenario.
   *
   * @param decline returns the response or throws the exception of a declined request
   * @return this provider
   */
  @CanIgnoreReturnValue
  FakeProvider<R> mayDecline(Callable<? extends R> decline);
}
