package dev.handofffence.test;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The implementation of {@link FakeProvider}. */
final class DefaultFakeProvider<R extends @Nullable Object> implements FakeProvider<R> {

  /** The key that is recorded for calls without an idempotency key. */
  static final UUID NO_KEY = new UUID(0, 0);

  private final Supplier<? extends R> response;
  private final boolean isKeyed;
  private final List<UUID> calls = new ArrayList<>();
  private final List<Operation<R>> effects = new ArrayList<>();
  private final Map<UUID, StoredRequest<R>> responses = new HashMap<>();
  private final Deque<Behavior> planned = new ArrayDeque<>();
  private final List<Supplier<? extends Exception>> ambiguousFailures = new ArrayList<>();
  private final List<Callable<? extends R>> declines = new ArrayList<>();

  /**
   * The decline with which the current call is answered, or null to process the call. A scenario
   * from {@link #declineScenarios} sets it while the call's {@link Behavior#before} runs.
   */
  private final AtomicReference<@Nullable Callable<? extends R>> currentDecline =
      new AtomicReference<>();

  /** Whether the current {@link #callAll} leaves a response out. A scenario sets it likewise. */
  private final AtomicBoolean omitsResponse = new AtomicBoolean();

  private volatile Function<Request, Behavior> behaviors = request -> nextBehavior();
  private Duration keyLifetime = Duration.ofHours(24);

  /** The simulated time that has passed since this provider was created. */
  private Duration now = Duration.ZERO;

  /**
   * What the provider remembers about the first request with a key. {@code response} returns the
   * original response or throws the original error.
   */
  private record StoredRequest<R extends @Nullable Object>(
      Duration receivedAt, Object parameters, Supplier<R> response, boolean applied) {}

  /**
   * The keys of one call.
   *
   * @param isItemized whether the call came through {@link #callAll}, so that each key names a job
   */
  record Request(List<UUID> keys, boolean isItemized) {}

  private record Operation<R extends @Nullable Object>(UUID key, R response) {}

  /** The result of one call, which may be a replay of an earlier request with the same key. */
  private record Reply<R extends @Nullable Object>(StoredRequest<R> stored, boolean causedEffect) {}

  /** An error response that the provider stores under the key. */
  private record StoredError(Exception error, boolean applied) implements Behavior {}

  /** Hooks that run before and after a call's effect. */
  interface Behavior {

    /** Runs before the effect. If this method throws, the effect does not happen. */
    default void before() throws Exception {}

    /**
     * Runs for each key that the provider has processed.
     *
     * @param causedEffect false if the call was deduplicated or rejected
     */
    default void received(UUID key, boolean causedEffect) {}

    /**
     * Runs after the effect. If this method throws, the provider's caller gets the exception
     * instead of the response.
     */
    default void after() throws Exception {}

    /** Runs when a call fails because it repeats a key with different parameters. */
    default void mismatch() {}
  }

  DefaultFakeProvider(Supplier<? extends R> response, boolean isKeyed) {
    this.response = Objects.requireNonNull(response, "response");
    this.isKeyed = isKeyed;
  }

  @Override
  public R call(UUID key) {
    return callWith(key, List.of());
  }

  @Override
  public R callWith(UUID key, Object parameters) {
    Objects.requireNonNull(key, "key");
    Objects.requireNonNull(parameters, "parameters");
    Behavior behavior = begin(new Request(List.of(key), false));
    try {
      behavior.before();
      Callable<? extends R> decline = currentDecline.getAndSet(null);
      if (decline != null) {
        return decline.call();
      }
      Reply<R> reply = receive(key, parameters, behavior);
      behavior.received(key, reply.causedEffect);
      behavior.after();
      return reply.stored.response.get();
    } catch (Exception e) {
      throw SneakyThrow.thrown(e);
    }
  }

  @Override
  public R call() {
    return call(NO_KEY);
  }

  @Override
  public Map<UUID, R> callAll(List<UUID> keys) {
    if (keys.isEmpty()) {
      throw new IllegalArgumentException("keys must not be empty");
    }
    Behavior behavior = begin(new Request(List.copyOf(keys), true));
    try {
      behavior.before();
      Callable<? extends R> decline = currentDecline.getAndSet(null);
      Deque<Map.Entry<UUID, Supplier<R>>> replies = new ArrayDeque<>();
      for (UUID key : keys) {
        if (decline != null && replies.isEmpty()) {
          R declined = decline.call();
          replies.push(Map.entry(key, () -> declined));
        } else {
          Reply<R> reply = receive(key, List.of(), behavior);
          behavior.received(key, reply.causedEffect);
          replies.push(Map.entry(key, reply.stored.response));
        }
      }
      if (omitsResponse.getAndSet(false)) {
        replies.removeLast();
      }
      behavior.after();
      Map<UUID, R> answers = new LinkedHashMap<>();
      replies.forEach(reply -> answers.put(reply.getKey(), reply.getValue().get()));
      return Collections.unmodifiableMap(answers);
    } catch (Exception e) {
      throw SneakyThrow.thrown(e);
    }
  }

  private Behavior begin(Request request) {
    // If a test worker's thread makes this call, TestWorker.advance moves this provider's clock
    // from now on.
    StoreTime.ofCurrentThread().ifPresent(time -> time.attach(this));
    omitsResponse.set(false);
    return behaviors.apply(request);
  }

  private synchronized Behavior nextBehavior() {
    return planned.isEmpty() ? new Behavior() {} : planned.remove();
  }

  private synchronized Reply<R> receive(UUID key, Object parameters, Behavior behavior) {
    calls.add(key);
    StoredRequest<R> stored = isKeyed && !key.equals(NO_KEY) ? responses.get(key) : null;
    if (stored == null || now.minus(stored.receivedAt).compareTo(keyLifetime) >= 0) {
      stored = process(key, parameters, behavior);
      responses.put(key, stored);
      return new Reply<>(stored, stored.applied);
    } else if (!Objects.deepEquals(parameters, stored.parameters)) {
      behavior.mismatch();
      throw new IllegalArgumentException(
          "The idempotency key " + key + " was first used with different parameters");
    }
    return new Reply<>(stored, false);
  }

  private StoredRequest<R> process(UUID key, Object parameters, Behavior behavior) {
    if (behavior instanceof StoredError failure) {
      if (failure.applied) {
        effects.add(new Operation<>(key, response.get()));
      }
      return new StoredRequest<>(
          now,
          parameters,
          () -> {
            throw SneakyThrow.thrown(failure.error);
          },
          failure.applied);
    }
    R value = response.get();
    effects.add(new Operation<>(key, value));
    return new StoredRequest<>(now, parameters, () -> value, true);
  }

  @Override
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

  synchronized Duration now() {
    return now;
  }

  synchronized Duration keyLifetime() {
    return keyLifetime;
  }

  @Override
  public synchronized void advance(Duration time) {
    if (time.isNegative()) {
      throw new IllegalArgumentException("time must not be negative, but was " + time);
    }
    now = now.plus(time);
  }

  @Override
  public void reject(Exception error) {
    plan(new StoredError(Objects.requireNonNull(error, "error"), false));
  }

  @Override
  public void failAfter(Exception error) {
    plan(new StoredError(Objects.requireNonNull(error, "error"), true));
  }

  @Override
  public synchronized List<UUID> calls() {
    return List.copyOf(calls);
  }

  @Override
  public synchronized List<UUID> effects() {
    return effects.stream().map(Operation::key).toList();
  }

  @Override
  public synchronized List<R> effectsOf(UUID key) {
    Objects.requireNonNull(key, "key");
    return effects.stream().filter(each -> each.key.equals(key)).map(Operation::response).toList();
  }

  @Override
  public void failBefore(Exception failure) {
    plan(
        new Behavior() {
          @Override
          public void before() throws Exception {
            throw failure;
          }
        });
  }

  @Override
  public void dropResponse() {
    dropResponse(new IllegalStateException("connection reset"));
  }

  @Override
  public void dropResponse(Exception failure) {
    duringNextCall(() -> {
      throw SneakyThrow.thrown(failure);
    });
  }

  @Override
  public void duringNextCall(Runnable action) {
    Objects.requireNonNull(action, "action");
    plan(
        new Behavior() {
          @Override
          public void after() {
            action.run();
          }
        });
  }

  private synchronized void plan(Behavior next) {
    planned.add(next);
  }

  @Override
  public synchronized FakeProvider<R> mayThrow(Supplier<? extends Exception> failure) {
    ambiguousFailures.add(Objects.requireNonNull(failure, "failure"));
    return this;
  }

  synchronized List<Supplier<? extends Exception>> ambiguousFailures() {
    return List.copyOf(ambiguousFailures);
  }

  @Override
  public synchronized FakeProvider<R> mayDecline(Callable<? extends R> decline) {
    declines.add(Objects.requireNonNull(decline, "decline"));
    return this;
  }

  synchronized List<FaultScenario> declineScenarios() {
    return Faults.declines(declines, currentDecline::set);
  }

  /** Returns the scenario in which {@link #callAll} executes an operation but does not list it. */
  FaultScenario omissionScenario() {
    return new FaultScenario(
        "the response left out a job that the provider had executed",
        FaultPoint.CALLED,
        attempt -> omitsResponse.set(true),
        FaultScenario.Expectation.ANY);
  }

  /** Overrides the behavior of all calls while an action runs. */
  void withBehavior(Function<Request, Behavior> override, Runnable action) {
    Function<Request, Behavior> previous = behaviors;
    behaviors = override;
    try {
      action.run();
    } finally {
      behaviors = previous;
    }
  }
}
