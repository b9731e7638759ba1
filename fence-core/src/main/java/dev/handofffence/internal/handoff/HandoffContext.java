package dev.handofffence.internal.handoff;

import dev.handofffence.CancellationToken;
import dev.handofffence.internal.sql.StatementGuard;
import java.sql.Connection;

/**
 * The state of one fence call.
 *
 * @param handoffId identifies the handoff record and the callback's subtransaction; random, so that
 *     a callback that recreates the fence's savepoints cannot hard-code it
 */
record HandoffContext(
    Invocation invocation,
    BorrowedConnection transaction,
    TransactionOwner owner,
    CancellationToken token,
    StatementGuard guard,
    Cleanup cleanup,
    CallCount callCount,
    long handoffId) {

  /** The value of the marker setting during the callback. */
  String mark() {
    return Long.toHexString(handoffId);
  }

  /** Logs warnings about unsafe session settings. */
  void warn(EntryState entry) {
    FenceWarnings warnings = invocation.settings().warnings();

    if (entry.hasUnboundedTimeout()) {
      warnings.report(FenceWarnings.Warning.UNBOUNDED_TIMEOUT);
    }
    if (callCount.exceeds(entry.session().transactionId())) {
      warnings.report(FenceWarnings.Warning.MANY_CALLS);
    }
  }

  /** Whether the transaction begins and ends with this call. */
  boolean isLibraryManaged() {
    return owner == TransactionOwner.LIBRARY;
  }

  Connection connection() {
    return transaction.connection();
  }
}
