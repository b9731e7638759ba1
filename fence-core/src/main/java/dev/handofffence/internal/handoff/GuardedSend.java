package dev.handofffence.internal.handoff;

import static dev.handofffence.internal.handoff.NotPreparedException.requirePrepared;

import dev.handofffence.CancellationToken;
import dev.handofffence.FenceException;
import dev.handofffence.Handoff;
import dev.handofffence.HandoffCallback;
import dev.handofffence.HandoffNotCommittedException;
import dev.handofffence.HandoffResult;
import dev.handofffence.Problem;
import dev.handofffence.TransactionRunner;
import dev.handofffence.WorkContext;
import dev.handofffence.WorkExit;
import dev.handofffence.internal.jdbc.DefaultTransactionRunner;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CancellationException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jooq.DSLContext;
import org.jspecify.annotations.Nullable;

/**
 * Implements {@code handOff(...).thenSend(...)}: runs the fence in a new transaction, commits,
 * releases the connection, verifies the commit, checks the token and calls the provider. Not
 * thread-safe.
 */
public final class GuardedSend<T, R> implements Handoff<T, R> {

  /** These types can be thrown both before and after an effect. */
  private static final Set<Class<?>> TOO_BROAD =
      Set.of(Throwable.class, Exception.class, RuntimeException.class, IOException.class);

  private final Attempt attempt;
  private final Callback<T> action;
  private final Map<Class<?>, Function<Exception, ? extends WorkExit<R>>> exceptionMappings =
      new LinkedHashMap<>();
  private WorkExit<R> denied = WorkExit.failedWithoutEffect("denied");

  /**
   * The attempt that performs the send.
   *
   * @param timeout canceled when the attempt times out, which interrupts the send
   * @param errors receives an exception that is converted to an exit
   */
  public record Attempt(
      UUID workId,
      UUID providerKey,
      Invocation invocation,
      TransactionRunner transactions,
      CancellationToken cancellation,
      CancellationToken timeout,
      Consumer<Throwable> errors,
      DecisionListener listener) {}

  /** Receives the result code and duration of each handoff. */
  @FunctionalInterface
  public interface DecisionListener {
    void decided(String code, long durationNanos);
  }

  private GuardedSend(Attempt attempt, Callback<T> action) {
    this.attempt = attempt;
    this.action = action;
  }

  /** Creates a handoff whose callback approves or denies the effect. */
  public static <R> GuardedSend<Void, R> of(Attempt attempt, WorkContext.Callback action) {
    return new GuardedSend<>(
        attempt,
        tx ->
            action.authorizeAndRecord(tx)
                ? new CallbackResult<>(true, null)
                : CallbackResult.denied());
  }

  /** Creates a handoff whose callback passes a value to the send. */
  public static <T, R> GuardedSend<T, R> with(
      Attempt attempt, Function<DSLContext, Optional<T>> action) {
    Objects.requireNonNull(action, "action");
    return new GuardedSend<>(
        attempt,
        tx ->
            action
                .apply(tx)
                .map(value -> new CallbackResult<>(true, value))
                .orElseGet(CallbackResult::denied));
  }

  private interface Callback<T> {
    CallbackResult<T> run(DSLContext transaction);
  }

  /** The callback's decision and the value that it passes to the send. */
  private record CallbackResult<T>(boolean approved, @Nullable T value) {

    static <T> CallbackResult<T> denied() {
      return new CallbackResult<>(false, null);
    }
  }

  @Override
  public Handoff<T, R> ifDenied(WorkExit.NoEffect<R> exit) {
    denied = Objects.requireNonNull(exit, "exit");
    return this;
  }

  @Override
  public <X extends Exception> Handoff<T, R> ifThrown(
      Class<X> type, Function<? super X, ? extends WorkExit<R>> exit) {
    if (TOO_BROAD.contains(type)) {
      throw new FenceException(
          Problem.INVALID_REQUEST,
          "ifThrown("
              + type.getSimpleName()
              + ") is too broad: use an exception type that identifies the outcome");
    }
    exceptionMappings.putIfAbsent(type, thrown -> exit.apply(type.cast(thrown)));
    return this;
  }

  @Override
  public WorkExit<R> thenSubmit(SendWith<T, WorkExit<R>> send) {
    Objects.requireNonNull(send, "send");
    requireNoTransaction();
    attempt.invocation.beginHandoff();
    long startedAt = System.nanoTime();
    Decision<T, R> decision;
    try {
      decision = decide();
      if (decision.exit == null) {
        attempt.invocation.beginSend();
      }
    } finally {
      attempt.invocation.endHandoff();
    }
    attempt.listener.decided(decision.code, System.nanoTime() - startedAt);
    WorkExit<R> exit = decision.exit == null ? send(send, decision.value) : decision.exit;
    attempt.invocation.observe(exit);
    return exit;
  }

  /** Carries the callback's result out of the transaction. */
  private static final class ResultHolder<T> {
    CallbackResult<T> result = CallbackResult.denied();
  }

  /** Either the value to send or, if nothing may be sent, the exit to return. */
  private record Decision<T, R>(String code, @Nullable T value, @Nullable WorkExit<R> exit) {

    static <T, R> Decision<T, R> retry(String code) {
      return new Decision<>(code, null, WorkExit.retryBeforeEffect(code));
    }
  }

  private void requireNoTransaction() {
    if (attempt.transactions.current().isPresent()) {
      throw new FenceException(
          Problem.HANDOFF_MISUSED, "thenSend() cannot be called inside a transaction");
    }
  }

  private Decision<T, R> decide() {
    try {
      ResultHolder<T> holder = new ResultHolder<>();
      HandoffResult result = handOff(holder);
      attempt.invocation.fence().requireCommitted(result); // after the connection was released
      return new Decision<>("prepared", holder.result.value, null);
    } catch (NotPreparedException e) {
      return e.refusal == null
          ? new Decision<>("denied", null, denied)
          : Decision.retry(e.refusal.code());
    } catch (CancellationException e) {
      return Decision.retry("canceled");
    } catch (Throwable e) { // includes Error: nothing has been sent yet
      attempt.errors.accept(e);
      return Decision.retry(
          e instanceof HandoffNotCommittedException notCommitted
              ? notCommitted.problem().code()
              : "handoff_failed");
    }
  }

  /** A framework must commit its own transaction so that its synchronizations run. */
  private HandoffResult handOff(ResultHolder<T> holder) {
    HandoffCallback<RuntimeException> callback =
        (configuration, token) -> {
          holder.result = action.run(configuration.dsl());
          attempt.transactions.flush(configuration); // before the final checks
          return holder.result.approved;
        };
    InvocationFence fence = attempt.invocation.internalFence();
    TransactionOwner owner =
        attempt.transactions instanceof DefaultTransactionRunner
            ? TransactionOwner.LIBRARY
            : TransactionOwner.FRAMEWORK;
    return attempt.transactions.inNewTransaction(
        tx -> requirePrepared(fence.executeIn(owner, tx, callback, attempt.cancellation)));
  }

  @SuppressWarnings("NullAway") // the value is null only if T is Void
  private WorkExit<R> send(SendWith<T, WorkExit<R>> send, @Nullable T value) {
    Thread sender = Thread.currentThread();
    AtomicBoolean interrupted = new AtomicBoolean();
    CancellationToken.Registration interruption =
        attempt.timeout.onCancel(
            () -> {
              interrupted.set(true);
              sender.interrupt();
            });
    try {
      if (isStopped()) { // a process pause or slow listener may have followed the commit
        return WorkExit.retryBeforeEffect("canceled");
      }
      return Objects.requireNonNullElse(
          send.send(attempt.providerKey, value), WorkExit.ambiguous("no_exit"));
    } catch (Exception e) {
      attempt.errors.accept(e);
      return interrupted.get() ? WorkExit.ambiguous("timeout") : exitOf(e);
    } finally {
      interruption.close();
      if (interrupted.get()) {
        Thread.interrupted(); // clear the interrupt that the timeout caused
      }
    }
  }

  /** Returns whether local state already rules out sending. */
  private boolean isStopped() {
    return !attempt.invocation.maySend();
  }

  private WorkExit<R> exitOf(Exception thrown) {
    if (thrown instanceof InterruptedException) {
      Thread.currentThread().interrupt();
    }
    for (var mapping : exceptionMappings.entrySet()) {
      if (mapping.getKey().isInstance(thrown)) {
        return Objects.requireNonNull(
            mapping.getValue().apply(thrown), "the ifThrown function returned null");
      }
    }
    return WorkExit.ambiguous(thrown.getClass().getSimpleName());
  }
}
