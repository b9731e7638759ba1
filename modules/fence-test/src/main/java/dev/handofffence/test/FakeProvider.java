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
 * A provider that remembers its effects and fails on request. It drops repeated keys and gives them
 * the first answer again, as real providers do, unless it is {@link #unkeyed}. Failures that are
 * planned together happen in their order. Thread-safe.
 *
 * @param <R> type of the answer; {@code Void}, which is null, for none
 */
public final class FakeProvider<R extends @Nullable Object> {

  private final Supplier<? extends R> answer;
  private final boolean isKeyed;
  private final List<UUID> calls = new ArrayList<>();
  private final List<UUID> effects = new ArrayList<>();
  private final Map<UUID, R> answers = new HashMap<>();
  private final Deque<Behaviour> planned = new ArrayDeque<>();
  private final List<Supplier<? extends Exception>> unclearFailures = new ArrayList<>();
  private volatile Function<UUID, Behaviour> line = key -> next();

  /** Steps before and after the effect of one call. */
  interface Behaviour {

    /** Runs before the effect, which does not happen if this throws. */
    default void before() throws Exception {}

    /**
     * Runs after the effect; what it throws takes the place of the answer.
     *
     * @param isNew whether there was an effect: not for a key that was dropped
     */
    default void after(boolean isNew) throws Exception {}
  }

  private FakeProvider(Supplier<? extends R> answer, boolean isKeyed) {
    this.answer = Objects.requireNonNull(answer, "answer");
    this.isKeyed = isKeyed;
  }

  /** Returns a provider that drops repetitions of a key. */
  public static <R extends @Nullable Object> FakeProvider<R> returning(
      Supplier<? extends R> answer) {
    return new FakeProvider<>(answer, true);
  }

  /** Returns a provider whose every call has an effect, whatever its key. */
  public static <R extends @Nullable Object> FakeProvider<R> unkeyed(Supplier<? extends R> answer) {
    return new FakeProvider<>(answer, false);
  }

  /** Has the effect and answers. The test puts this in the place of the provider's client. */
  public R call(UUID key) {
    Objects.requireNonNull(key, "key");
    Behaviour behaviour = line.apply(key);
    try {
      behaviour.before();
      boolean isNew = apply(key);
      behaviour.after(isNew);
      return answerTo(key);
    } catch (Exception e) {
      throw Sneaky.thrown(e);
    }
  }

  private synchronized Behaviour next() {
    return planned.isEmpty() ? new Behaviour() {} : planned.remove();
  }

  private synchronized boolean apply(UUID key) {
    calls.add(key);
    boolean isNew = !isKeyed || !answers.containsKey(key);
    if (isNew) {
      answers.put(key, answer.get());
      effects.add(key);
    }
    return isNew;
  }

  @SuppressWarnings("NullAway") // null is what a provider without an answer answers
  private synchronized R answerTo(UUID key) {
    return answers.get(key);
  }

  /** Returns the keys of the calls that have reached the provider, in their order. */
  public synchronized List<UUID> calls() {
    return List.copyOf(calls);
  }

  /** Returns the keys of the effects, in their order. */
  public synchronized List<UUID> effects() {
    return List.copyOf(effects);
  }

  /** Lets the next call fail without an effect. */
  public void failBefore(RuntimeException failure) {
    plan(
        new Behaviour() {
          @Override
          public void before() {
            throw failure;
          }
        });
  }

  /** Lets the next call have its effect, and then lose its connection. */
  public void dropResponse() {
    dropResponse(new IllegalStateException("connection reset"));
  }

  /** Lets the next call have its effect, and then fail. */
  public void dropResponse(RuntimeException failure) {
    duringNextCall(
        () -> {
          throw failure;
        });
  }

  /**
   * Makes the next call slow: this happens between its effect and its answer, for example {@code
   * worker.advance(Duration.ofMinutes(1))}.
   */
  public void duringNextCall(Runnable meanwhile) {
    Objects.requireNonNull(meanwhile, "meanwhile");
    plan(
        new Behaviour() {
          @Override
          public void after(boolean isNew) {
            meanwhile.run();
          }
        });
  }

  private synchronized void plan(Behaviour next) {
    planned.add(next);
  }

  /**
   * Names an exception of the application's client that leaves open whether the effect happened,
   * such as its timeout. {@link TestWorker#verifyFailureModes} throws it before and after the
   * effect, as it does with the usual ones of the JDK.
   */
  public FakeProvider<R> mayThrow(Supplier<? extends Exception> unclear) {
    unclearFailures.add(Objects.requireNonNull(unclear, "unclear"));
    return this;
  }

  List<Supplier<? extends Exception>> unclearFailures() {
    return unclearFailures;
  }

  /** Lets something else decide about the calls meanwhile. */
  void during(Function<UUID, Behaviour> other, Runnable meanwhile) {
    Function<UUID, Behaviour> before = line;
    line = other;
    try {
      meanwhile.run();
    } finally {
      line = before;
    }
  }
}
