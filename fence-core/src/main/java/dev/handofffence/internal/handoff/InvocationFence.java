package dev.handofffence.internal.handoff;

import static java.util.Objects.requireNonNull;

import dev.handofffence.CancellationToken;
import dev.handofffence.ConnectionHandoffCallback;
import dev.handofffence.HandoffCallback;
import dev.handofffence.HandoffFence;
import dev.handofffence.HandoffResult;
import dev.handofffence.OperationResult;
import dev.handofffence.Problem;
import java.sql.Connection;
import java.util.concurrent.CancellationException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.jooq.Configuration;

/**
 * The {@link HandoffFence} that an executor receives. It accepts one call at a time, and only while
 * the executor is running. It validates the connection and delegates to {@link HandoffCall}.
 */
final class InvocationFence implements HandoffFence {

  private final Invocation invocation;
  private final AtomicBoolean busy = new AtomicBoolean();
  private final CallCount callCount = new CallCount();

  InvocationFence(Invocation invocation) {
    this.invocation = invocation;
  }

  @Override
  public <X extends Exception> OperationResult<HandoffResult> execute(
      Configuration transaction,
      HandoffCallback<X> authorizeAndRecordHandoff,
      CancellationToken cancellation)
      throws X {
    requireNonNull(transaction, "transaction");
    requireNonNull(authorizeAndRecordHandoff, "authorizeAndRecordHandoff");
    requireNonNull(cancellation, "cancellation");
    return executeIn(TransactionOwner.CALLER, transaction, authorizeAndRecordHandoff, cancellation);
  }

  /**
   * Runs the fence in the given transaction. The {@code owner} argument says who commits the
   * transaction. For {@link TransactionOwner#LIBRARY}, this method commits if the handoff is
   * prepared.
   *
   * <p>If the handoff is denied or refused, its writes must be undone. For {@link
   * TransactionOwner#CALLER}, the fence rolls back to a savepoint. For any other {@code owner},
   * there is no savepoint, and {@link GuardedSend} rolls back the whole transaction.
   */
  <X extends Exception> OperationResult<HandoffResult> executeIn(
      TransactionOwner owner,
      Configuration transaction,
      HandoffCallback<X> callback,
      CancellationToken cancellation)
      throws X {
    return callExclusively(
        () -> BorrowedConnection.of(transaction),
        owner,
        () -> callback.authorizeAndRecord(transaction, cancellation),
        cancellation);
  }

  @Override
  public <X extends Exception> OperationResult<HandoffResult> execute(
      Connection transaction,
      ConnectionHandoffCallback<X> authorizeAndRecordHandoff,
      CancellationToken cancellation)
      throws X {
    requireNonNull(transaction, "transaction");
    requireNonNull(authorizeAndRecordHandoff, "authorizeAndRecordHandoff");
    requireNonNull(cancellation, "cancellation");
    return callExclusively(
        () -> BorrowedConnection.of(transaction),
        TransactionOwner.CALLER,
        () -> authorizeAndRecordHandoff.authorizeAndRecord(transaction, cancellation),
        cancellation);
  }

  @Override
  public void requireCommitted(HandoffResult handoff) {
    if (!(handoff instanceof HandoffDecision decision)) {
      throw new IllegalArgumentException("handoff must be a result of HandoffFence.execute()");
    }
    if (!decision.isCommitted()) {
      invocation.verifier().requireCommitted(invocation.claim(), decision);
    }
    invocation.markCommitted();
    if (!invocation.maySend()) {
      throw new CancellationException(
          "The handoff committed, but the attempt was canceled, timed out or lost its lease. Do not call the provider.");
    }
  }

  private <X extends Exception> OperationResult<HandoffResult> callExclusively(
      Supplier<BorrowedConnection> connection,
      TransactionOwner owner,
      HandoffCall.Callback<X> callback,
      CancellationToken token)
      throws X {
    if (!busy.compareAndSet(false, true)) {
      throw new IllegalStateException(
          "Another call to this fence is in progress. Calls must not overlap or be nested.");
    }
    try {
      if (!invocation.isLive()) {
        return OperationResult.failure(Problem.NO_LIVE_INVOCATION);
      }
      token.throwIfCancelled();
      try (BorrowedConnection transaction = connection.get()) {
        transaction.requireUsable(invocation.settings().endpoints());
        // If a statement has already run, it may be too late to set the isolation level. The fence
        // then treats the library's transaction like one that the application began.
        boolean alreadyStarted = owner == TransactionOwner.LIBRARY && !transaction.isIdle();
        TransactionOwner actualOwner = alreadyStarted ? TransactionOwner.CALLER : owner;
        OperationResult<HandoffResult> result =
            new HandoffCall(invocation, transaction, actualOwner, token).run(callback, callCount);
        if (result.isSuccess() && result.orElseThrow().handoffPrepared()) {
          invocation.markPrepared();
        }
        return result;
      }
    } finally {
      busy.set(false);
    }
  }
}
