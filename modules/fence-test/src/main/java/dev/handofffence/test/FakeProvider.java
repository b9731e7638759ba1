package dev.handofffence.test;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.function.Function;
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
public final class FakeProvider<R extends @Nullable Object> {

  /** The key that is recorded for calls without an idempotency key. */
  static final UUID NO_KEY = new UUID(0, 0);

  private final Supplier<? extends R> response;
  private final boolean isKeyed;
  private final List<UUID> calls = new ArrayList<>();
  private final List<UUID> effects = new ArrayList<>();
  private final Map<UUID, StoredRequest<R>> responses = new HashMap<>();
  private final Deque<Behavior> planned = new ArrayDeque<>();
  private final List<Supplier<? extends Exception>> ambiguousFailures = new ArrayList<>();
  private volatile Function<UUID, Behavior> behaviors = key -> nextBehavior();
  private Duration keyLifetime = Duration.ofHours(24);

  /** The simulated time that has passed since this provider was created. */
  private Duration now = Duration.ZERO;

  /**
   * What the provider remembers about the first request with a key. {@code response} returns the
   * original response or throws the original error.
   */
  private record StoredRequest<R extends @Nullable Object>(
      Duration receivedAt, Object parameters, Supplier<R> response, boolean applied) {}

  /** The result of one call, which may be a replay of an earlier request with the same key. */
  private record Reply<R extends @Nullable Object>(StoredRequest<R> stored, boolean causedEffect) {}

  /** An error response that the provider stores under the key. */
  private record StoredError(Exception error, boolean applied) implements Behavior {}

  /** Hooks that run before and after a call's effect. */
  interface Behavior {

    /** Runs before the effect. If this method throws, the effect does not happen. */
    default void before() throws Exception {}

    /**
     * Runs after the effect. If this method throws, the provider's caller gets the exception
     * instead of the response.
     *
     * @param causedEffect false if the call was deduplicated or rejected
     */
    default void after(boolean causedEffect) throws Exception {}

    /** Runs when a call fails because it repeats a key with different parameters. */
    default void mismatch() {}
  }

  private FakeProvider(Supplier<? extends R> response, boolean isKeyed) {
    this.response = Objects.requireNonNull(response, "response");
    this.isKeyed = isKeyed;
  }

  /**
   * Creates a provider that deduplicates by key. A repeated key returns the original response.
   *
   * @param <R> the response type
   * @param response supplies the response for each new key
   * @return a new provider
   */
  public static <R extends @Nullable Object> FakeProvider<R> returning(
      Supplier<? extends R> response) {
    return new FakeProvider<>(response, true);
  }

  /**
   * Creates a provider that applies an effect on every call, even for a repeated key.
   *
   * @param <R> the response type
   * @param response supplies the response for each call
   * @return a new provider
   */
  public static <R extends @Nullable Object> FakeProvider<R> unkeyed(
      Supplier<? extends R> response) {
    return new FakeProvider<>(response, false);
  }

  /**
   * Simulates a request, applying the next scheduled failure if there is one. Call this instead of
   * the real client.
   *
   * @param key the idempotency key that {@code Handoff.thenSend} passes to its lambda
   * @return the response
   */
  public R call(UUID key) {
    return callWith(key, List.of());
  }

  /**
   * Simulates a request whose parameters must be the same whenever its key is repeated.
   *
   * @param key the idempotency key that {@code Handoff.thenSend} passes to its lambda
   * @param parameters an immutable value or an array, compared with {@link Objects#deepEquals}
   * @return the response
   * @throws IllegalArgumentException if the provider remembers the key with other parameters
   */
  public R callWith(UUID key, Object parameters) {
    Objects.requireNonNull(key, "key");
    Objects.requireNonNull(parameters, "parameters");
    StoreTime.ofCurrentThread().ifPresent(time -> time.attach(this));
    Behavior behavior = behaviors.apply(key);
    try {
      behavior.before();
      Reply<R> reply = receive(key, parameters, behavior);
      behavior.after(reply.causedEffect);
      return reply.stored.response.get();
    } catch (Exception e) {
      throw SneakyThrow.thrown(e);
    }
  }

  /**
   * Simulates a request without an idempotency key, such as sending an email. It is never
   * deduplicated, and appears as the nil UUID in {@link #calls} and {@link #effects}.
   *
   * @return the response
   */
  public R call() {
    return call(NO_KEY);
  }

  private synchronized Behavior nextBehavior() {
    return planned.isEmpty() ? new Behavior() {} : planned.remove();
  }

  private synchronized Reply<R> receive(UUID key, Object parameters, Behavior behavior) {
    calls.add(key);
    StoredRequest<R> stored = isKeyed && !key.equals(NO_KEY) ? responses.get(key) : null;
    if (stored == null || now.minus(stored.receivedAt).compareTo(keyLifetime) >= 0) {
      stored = process(parameters, behavior);
      responses.put(key, stored);
      if (stored.applied) {
        effects.add(key);
      }
      return new Reply<>(stored, stored.applied);
    } else if (!Objects.deepEquals(parameters, stored.parameters)) {
      behavior.mismatch();
      throw new IllegalArgumentException(
          "The idempotency key " + key + " was first used with different parameters");
    }
    return new Reply<>(stored, false);
  }

  private StoredRequest<R> process(Object parameters, Behavior behavior) {
    if (behavior instanceof StoredError failure) {
      return new StoredRequest<>(
          now,
          parameters,
          () -> {
            throw SneakyThrow.thrown(failure.error);
          },
          failure.applied);
    }
    R value = response.get();
    return new StoredRequest<>(now, parameters, () -> value, true);
  }

  /**
   * Sets how long the provider remembers a key after its first use. Default: 24 hours.
   *
   * @param lifetime the period that the real provider documents
   * @return this provider
   * @throws IllegalArgumentException if the lifetime is not positive
   */
  public synchronized FakeProvider<R> keyLifetime(Duration lifetime) {
    if (lifetime.isNegative() || lifetime.isZero()) {
      throw new IllegalArgumentException("lifetime must be positive, but was " + lifetime);
    }
    keyLifetime = lifetime;
    return this;
  }

  boolean isKeyed() {
    return isKeyed;
  }

  synchronized Duration keyLifetime() {
    return keyLifetime;
  }

  /**
   * Advances the provider's clock, so that keys can expire. {@link TestWorker#advance} does this
   * automatically for a provider that has been called on an executor's thread.
   *
   * @param time the amount of time to simulate
   * @throws IllegalArgumentException if the time is negative
   */
  public synchronized void advance(Duration time) {
    if (time.isNegative()) {
      throw new IllegalArgumentException("time must not be negative, but was " + time);
    }
    now = now.plus(time);
  }

  /**
   * Makes the next call fail without an effect, like a declined card. Later calls with the same key
   * get the same error until the key expires. However, if the next call repeats a key that the
   * provider remembers, that call gets the stored response, and {@code error} is discarded.
   *
   * @param error the checked or unchecked exception to throw
   */
  public void reject(Exception error) {
    plan(new StoredError(Objects.requireNonNull(error, "error"), false));
  }

  /**
   * Makes the next call apply its effect and fail, like an HTTP 500 after a charge. As with {@link
   * #reject}, later calls with the same key get the same error, so a retry cannot learn the
   * outcome.
   *
   * @param error the checked or unchecked exception to throw
   */
  public void failAfter(Exception error) {
    plan(new StoredError(Objects.requireNonNull(error, "error"), true));
  }

  /**
   * Returns the calls that reached the provider, including duplicates.
   *
   * @return an immutable list of keys, in call order
   */
  public synchronized List<UUID> calls() {
    return List.copyOf(calls);
  }

  /**
   * Returns the calls that had an effect.
   *
   * @return an immutable list of keys, in call order
   */
  public synchronized List<UUID> effects() {
    return List.copyOf(effects);
  }

  /**
   * Makes the next call fail before it reaches the provider.
   *
   * @param failure the checked or unchecked exception to throw
   */
  public void failBefore(Exception failure) {
    plan(
        new Behavior() {
          @Override
          public void before() throws Exception {
            throw failure;
          }
        });
  }

  /** Makes the next call apply its effect and then throw {@link IllegalStateException}. */
  public void dropResponse() {
    dropResponse(new IllegalStateException("connection reset"));
  }

  /**
   * Makes the next call apply its effect and then fail.
   *
   * @param failure the checked or unchecked exception to throw
   */
  public void dropResponse(Exception failure) {
    duringNextCall(
        () -> {
          throw SneakyThrow.thrown(failure);
        });
  }

  /**
   * Simulates a slow response by running an action during the next call, after the effect and
   * before the call returns.
   *
   * @param action runs on the calling thread, for example to {@linkplain TestWorker#advance advance
   *     time}
   */
  public void duringNextCall(Runnable action) {
    Objects.requireNonNull(action, "action");
    plan(
        new Behavior() {
          @Override
          public void after(boolean causedEffect) {
            action.run();
          }
        });
  }

  private synchronized void plan(Behavior next) {
    planned.add(next);
  }

  /**
   * Registers an exception, such as a timeout, that the real provider's client can throw and that
   * leaves the outcome ambiguous. {@link TestWorker#verifyFailureModes} tests the executor twice
   * with this exception: the provider throws it once before the effect and once after. Common JDK
   * exceptions are always tested in this way.
   *
   * @param failure creates the exception
   * @return this provider
   */
  public synchronized FakeProvider<R> mayThrow(Supplier<? extends Exception> failure) {
    ambiguousFailures.add(Objects.requireNonNull(failure, "failure"));
    return this;
  }

  synchronized List<Supplier<? extends Exception>> ambiguousFailures() {
    return List.copyOf(ambiguousFailures);
  }

  /** Overrides the behavior of all calls while an action runs. */
  void withBehavior(Function<UUID, Behavior> override, Runnable action) {
    Function<UUID, Behavior> previous = behaviors;
    behaviors = override;
    try {
      action.run();
    } finally {
      behaviors = previous;
    }
  }
}
