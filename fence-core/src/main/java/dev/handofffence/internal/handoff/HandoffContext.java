package dev.handofffence.internal.handoff;

import dev.handofffence.CancellationToken;
import dev.handofffence.internal.sql.StatementGuard;
import java.sql.Connection;

/**
 * State that the steps of one call share.
 *
 * @param mark marks the callback's part of the transaction; random, so that a callback that puts
 *     the fence's savepoints in place again cannot know it by heart
 */
record HandoffContext(
    Invocation invocation,
    BorrowedConnection transaction,
    TransactionOwner owner,
    CancellationToken token,
    StatementGuard guard,
    Restoration restoration,
    CallCount callCount,
    String mark) {

  /** Reports what is unsafe about the caller's session, once. */
  void warn(HandoffSession session) {
    FenceWarnings warnings = invocation.settings().warnings();
    if (!session.commitsDurably()) {
      warnings.report(FenceWarnings.Warning.ASYNCHRONOUS_COMMIT);
    }
    if (session.hasUnboundedTimeout()) {
      warnings.report(FenceWarnings.Warning.UNBOUNDED_TIMEOUT);
    }
    if (callCount.exceeds(session.transactionId())) {
      warnings.report(FenceWarnings.Warning.MANY_CALLS);
    }
  }

  /** Whether the transaction begins and ends with this call. */
  boolean isWhole() {
    return owner == TransactionOwner.LIBRARY;
  }

  Connection connection() {
    return transaction.connection();
  }
}
