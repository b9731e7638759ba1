package dev.handofffence.internal.handoff;

import dev.handofffence.internal.sql.Row;
import org.jspecify.annotations.Nullable;

/**
 * What the fence read from the database before it ran the handoff callback.
 *
 * @param session the transaction ID and the session settings from before the fence call; see {@link
 *     HandoffSessionSql#COLUMNS}
 * @param hasScope whether the connection leads to the expected store and that store contains the
 *     job's scope. If false, no row was locked.
 * @param refusal the first check that failed on the job's rows, or null if none failed
 * @param hasUnboundedTimeout whether the application passed its own transaction with one of these
 *     timeouts disabled: lock, statement or idle-in-transaction
 */
record EntryState(
    Row session, boolean hasScope, @Nullable RowRefusal refusal, boolean hasUnboundedTimeout) {

  long transactionId() {
    return Long.parseLong(session.get(HandoffSessionSql.TRANSACTION_ID));
  }
}
