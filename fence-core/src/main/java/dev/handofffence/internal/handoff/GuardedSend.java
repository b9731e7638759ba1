package dev.handofffence.internal.handoff;

import dev.handofffence.CancellationToken;
import dev.handofffence.FenceException;
import dev.handofffence.Handoff;
import dev.handofffence.HandoffCallback;
import dev.handofffence.HandoffNotCommittedException;
import dev.handofffence.HandoffResult;
import dev.handofffence.OperationResult;
import dev.handofffence.Problem;
import dev.handofffence.TransactionRunner;
import dev.handofffence.WorkContext;
import dev.handofffence.WorkExit;
import dev.handofffence.internal.jdbc.OwnTransactions;
import dev.handofffence.internal.log.Failures;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CancellationException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.jooq.DSLContext;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Calls the provider after a handoff: begin, fence, step, commit, return the connection, prove the
 * commit, look at the token, send. For one thread.
 */
public final class GuardedSend<T, R> implements Handoff<T, R> {

  private static final Logger LOG = LoggerFactory.getLogger("dev.handofffence.handoff");

  /** They are thrown before and after an effect alike. */
  private static final Set<Class<?>> PROVE_NOTHING =
      Set.of(Throwable.class, Exception.class, RuntimeException.class, IOException.class);

  private final Attempt attempt;
  private final Step<T> step;
  private final Map<Class<?>, Function<Exception, ? extends WorkExit<R>>> proofs =
      new LinkedHashMap<>();
  private WorkExit<R> denied = WorkExit.failedWithoutEffect("denied");

  /**
   * The attempt that a send belongs to.
   *
   * @param timeout fires when the attempt has used up its time: the send is interrupted then
   * @param lease whether the lease lives, by the local clock
   */
  public record Attempt(
      UUID workId,
      Invocation invocation,
      TransactionRunner transactions,
      CancellationToken cancellation,
      CancellationToken timeout,
      BooleanSupplier lease,
      Decisions decisions) {}

  /** Is told how a handoff was decided. */
  @FunctionalInterface
  public interface Decisions {
    void decided(String code, long tookNanos);
  }

  private GuardedSend(Attempt attempt, Step<T> step) {
    this.attempt = attempt;
    this.step = step;
  }

  /** Returns a handoff whose step says yes or no. */
  public static <R> GuardedSend<Void, R> of(Attempt attempt, WorkContext.Callback step) {
    return new GuardedSend<>(
        attempt, tx -> step.authorizeAndRecord(tx) ? new Answer<>(true, null) : Answer.no());
  }

  /** Returns a handoff whose step reads something for the send. */
  public static <T, R> GuardedSend<T, R> with(
      Attempt attempt, Function<DSLContext, Optional<T>> step) {
    Objects.requireNonNull(step, "step");
    return new GuardedSend<>(
        attempt, tx -> step.apply(tx).map(read -> new Answer<>(true, read)).orElseGet(Answer::no));
  }

  private interface Step<T> {
    Answer<T> run(DSLContext transaction);
  }

  /** Answer of the application's step, with the value that it has read. */
  private record Answer<T>(boolean isYes, @Nullable T read) {

    static <T> Answer<T> no() {
      return new Answer<>(false, null);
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
    if (PROVE_NOTHING.contains(type)) {
      throw new FenceException(
          Problem.INVALID_REQUEST,
          "ifThrown(" + type.getSimpleName() + "), which proves nothing about the effect");
    }
    proofs.putIfAbsent(type, thrown -> exit.apply(type.cast(thrown)));
    return this;
  }

  @Override
  public WorkExit<R> thenSend(Send<R> send) {
    Objects.requireNonNull(send, "send");
    return thenSend((key, read) -> send.send(key));
  }

  @Override
  public WorkExit<R> thenSend(SendWith<T, R> send) {
    Objects.requireNonNull(send, "send");
    requireOutsideOfTransactions();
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
    attempt.decisions.decided(decision.code, System.nanoTime() - startedAt);
    return decision.exit == null ? send(send, decision.read) : decision.exit;
  }

  /** Keeps what the step has said, from inside the transaction. */
  private static final class Said<T> {
    Answer<T> answer = Answer.no();
  }

  /** The value that the step has read, or the exit when nothing may be sent. */
  private record Decision<T, R>(String code, @Nullable T read, @Nullable WorkExit<R> exit) {

    static <T, R> Decision<T, R> again(String code) {
      return new Decision<>(code, null, WorkExit.retryBeforeEffect(code));
    }
  }

  private void requireOutsideOfTransactions() {
    if (attempt.transactions.current().isPresent()) {
      throw new FenceException(
          Problem.HANDOFF_MISUSED, "a handoff inside a transaction of the application");
    }
  }

  private Decision<T, R> decide() {
    try {
      Said<T> said = new Said<>();
      OperationResult<HandoffResult> answer = handOff(said);
      if (answer instanceof OperationResult.Failure<HandoffResult> refused) {
        return Decision.again(refused.problem().code());
      }
      HandoffResult result = answer.orElseThrow();
      if (!result.handoffPrepared()) {
        return new Decision<>("denied", null, denied);
      }
      attempt.invocation.fence().requireCommitted(result); // the connection is back in its pool
      return isStopped()
          ? Decision.again("canceled")
          : new Decision<>("prepared", said.answer.read, null);
    } catch (CancellationException e) {
      return Decision.again("canceled");
    } catch (Throwable e) { // also an Error: nothing was sent
      LOG.warn(
          "Work {}: its handoff failed, and nothing was sent: {}",
          attempt.workId,
          Failures.describe(e));
      return Decision.again(
          e instanceof HandoffNotCommittedException unproven
              ? unproven.problem().code()
              : "handoff_failed");
    }
  }

  /** Frameworks commit their transactions themselves, with all that hangs on it. */
  private OperationResult<HandoffResult> handOff(Said<T> said) {
    HandoffCallback<RuntimeException> callback =
        (same, token) -> {
          said.answer = step.run(same.dsl());
          attempt.transactions.flush(same); // a no takes it back
          return said.answer.isYes;
        };
    InvocationFence fence = attempt.invocation.ownFence();
    return attempt.transactions instanceof OwnTransactions own
        ? own.inUntouched(
            tx -> fence.executeIn(TransactionOwner.LIBRARY, tx, callback, attempt.cancellation))
        : attempt.transactions.inNewTransaction(
            tx -> fence.executeIn(TransactionOwner.FRAMEWORK, tx, callback, attempt.cancellation));
  }

  @SuppressWarnings("NullAway") // null is all that a step without a value can have read
  private WorkExit<R> send(SendWith<T, R> send, @Nullable T read) {
    Thread sender = Thread.currentThread();
    AtomicBoolean interrupted = new AtomicBoolean();
    CancellationToken.Registration interruption =
        attempt.timeout.onCancel(
            () -> {
              interrupted.set(true);
              sender.interrupt();
            });
    try {
      if (isStopped()) { // since the commit: the process was frozen, or a listener took its time
        return WorkExit.retryBeforeEffect("canceled");
      }
      return WorkExit.succeeded(send.send(attempt.workId, read));
    } catch (Exception e) {
      return interrupted.get() ? ambiguous("timeout", e) : exitOf(e);
    } finally {
      interruption.close();
      if (interrupted.get()) {
        Thread.interrupted(); // it was for the call that has ended
      }
    }
  }

  /** Whether this process knows that the attempt may not send any more. */
  private boolean isStopped() {
    return attempt.cancellation.isCancelled()
        || attempt.timeout.isCancelled()
        || !attempt.lease.getAsBoolean()
        || !attempt.invocation.isLive();
  }

  private WorkExit<R> exitOf(Exception thrown) {
    if (thrown instanceof InterruptedException) {
      Thread.currentThread().interrupt();
    }
    for (var proof : proofs.entrySet()) {
      if (proof.getKey().isInstance(thrown)) {
        return Objects.requireNonNull(proof.getValue().apply(thrown), "the exit of ifThrown");
      }
    }
    return ambiguous(thrown.getClass().getSimpleName(), thrown);
  }

  private WorkExit<R> ambiguous(String code, Exception thrown) {
    LOG.warn(
        "Work {}: the outcome of its send is unknown: {}",
        attempt.workId,
        Failures.describe(thrown));
    return WorkExit.ambiguous(code);
  }
}
