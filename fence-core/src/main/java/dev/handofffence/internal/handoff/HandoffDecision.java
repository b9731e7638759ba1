package dev.handofffence.internal.handoff;

import dev.handofffence.HandoffResult;
import dev.handofffence.internal.store.TransactionId;

/**
 * A decision with the transaction that has to commit for it to count.
 *
 * @param isCommitted whether the server has said that it did, in answer to the last checks
 */
public record HandoffDecision(
    boolean handoffPrepared, TransactionId transactionId, boolean isCommitted)
    implements HandoffResult {}
