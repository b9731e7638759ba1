package dev.handofffence.test;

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
 * A fake external service that records calls and fails on demand. Scheduled failures apply to
 * successive calls, in order. Thread-safe.
 *
 * <pre>{@code
 * FakeProvider<String> bank = FakeProvider.returning(() -> "ch_1");
 * worker.register(new ChargeCard((key, charge) -> bank.call(key)));
 * bank.dropResponse();
 * }</pre>
 *
 * @param <R> the response type, or {@code Void} for none
 */
public final class FakeProvider<R extends @Nullable Object> {

  private final Supplier<? extends R> response;
  private final boolean isKeyed;
  private final List<UUID> calls = new ArrayList<>();
  private final List<UUID> effects = new ArrayList<>();
  private final Map<UUID, R> responses = new HashMap<>();
  private final Deque<Behavior> planned = new ArrayDeque<>();
  private final List<Supplier<? extends Exception>> ambiguousFailures = new ArrayList<>();
  private volatile Function<UUID, Behavior> behaviors = key -> next();

  /** Hooks that run before and after a call's effect. */
  interface Behavior {

    /** Runs before the effect, which does not inject if this throws. */
    default void before() throws Exception {}

    /**
     * Runs after the effect. An exception replaces the response.
     *
     * @param isNew false if the call was deduplicated
     */
    default void after(boolean isNew) throws Exception {}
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
   * @param key the idempotency key passed to {@code thenSend}
   * @return the response
   */
  public R call(UUID key) {
    Objects.requireNonNull(key, "key");
    Behavior behavior = behaviors.apply(key);
    try {
      behavior.before();
      boolean isNew = apply(key);
      behavior.after(isNew);
      return responseTo(key);
    } catch (Exception e) {
      throw Sneaky.thrown(e);
    }
  }

  private synchronized Behavior next() {
    return planned.isEmpty() ? new Behavior() {} : planned.remove();
  }

  private synchronized boolean apply(UUID key) {
    calls.add(key);
    boolean isNew = !isKeyed || !responses.containsKey(key);
    if (isNew) {
      responses.put(key, response.get());
      effects.add(key);
    }
    return isNew;
  }

  @SuppressWarnings("NullAway") // a Void provider returns null
  private synchronized R responseTo(UUID key) {
    return responses.get(key);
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
   * @param failure the exception to throw
   */
  public void failBefore(RuntimeException failure) {
    plan(
        new Behavior() {
          @Override
          public void before() {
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
   * @param failure the exception to throw
   */
  public void dropResponse(RuntimeException failure) {
    duringNextCall(
        () -> {
          throw failure;
        });
  }

  /**
   * Simulates a slow response by running an action between the next call's effect and its return.
   *
   * @param action runs on the calling thread, for example to {@linkplain TestWorker#advance advance
   *     time}
   */
  public void duringNextCall(Runnable action) {
    Objects.requireNonNull(action, "action");
    plan(
        new Behavior() {
          @Override
          public void after(boolean isNew) {
            action.run();
          }
        });
  }

  private synchronized void plan(Behavior next) {
    planned.add(next);
  }

  /**
   * Registers a client exception that leaves the outcome ambiguous, such as a timeout. {@link
   * TestWorker#verifyFailureModes} throws it before and after the effect, in addition to common JDK
   * exceptions.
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
  void during(Function<UUID, Behavior> other, Runnable action) {
    Function<UUID, Behavior> before = behaviors;
    behaviors = other;
    try {
      action.run();
    } finally {
      behaviors = before;
    }
  }
}
