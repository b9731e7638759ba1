package dev.handofffence.internal.handoff;

import static java.util.Objects.requireNonNull;

import dev.handofffence.CancellationToken;
import dev.handofffence.ConnectionHandoffCallback;
import dev.handofffence.HandoffCallback;
import dev.handofffence.HandoffFence;
import dev.handofffence.HandoffResult;
import dev.handofffence.OperationResult;
import dev.handofffence.Problem;
import dev.handofffence.internal.sql.StatementGuard;
import dev.handofffence.internal.thread.Threads;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.concurrent.CancellationException;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.jooq.Configuration;

/** The fence of one invocation. Allows one call at a time while the invocation is live. */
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
    return callExclusively(
        () -> BorrowedConnection.of(transaction),
        TransactionOwner.CALLER,
        () -> authorizeAndRecordHandoff.authorizeAndRecord(transaction, cancellation),
        cancellation);
  }

  /**
   * Runs in a transaction that was begun for this call, and sets its isolation level. If the
   * library owns the transaction and the callback returns true, the last round trip commits it. A
   * library transaction that has already executed a statement is treated as caller-owned. The
   * transaction must be rolled back unless the result is a prepared handoff.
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
      Supplier<BorrowedConnection> transaction,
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
      return call(transaction, owner, callback, token);
    } finally {
      busy.set(false);
    }
  }

  private <X extends Exception> OperationResult<HandoffResult> call(
      Supplier<BorrowedConnection> borrowed,
      TransactionOwner owner,
      HandoffCall.Callback<X> callback,
      CancellationToken token)
      throws X {
    try (BorrowedConnection transaction = borrowed.get()) {
      check(transaction);
      TransactionOwner actualOwner =
          owner == TransactionOwner.LIBRARY && !transaction.isIdle()
              ? TransactionOwner.CALLER
              : owner;
      HandoffContext context =
          new HandoffContext(
              invocation,
              transaction,
              actualOwner,
              token,
              new StatementGuard(Threads.QUERY_CANCELER),
              new Cleanup(transaction.session(), actualOwner),
              callCount,
              ThreadLocalRandom.current().nextLong());
      OperationResult<HandoffResult> result = new HandoffCall<>(context, callback).run();
      if (result.isSuccess() && result.orElseThrow().handoffPrepared()) {
        invocation.markPrepared();
      }
      return result;
    }
  }

  private void check(BorrowedConnection transaction) {
    try {
      TransactionCheck.check(transaction, invocation.settings());
    } catch (SQLException e) {
      throw FenceErrors.statementFailed(e);
    }
  }
}
