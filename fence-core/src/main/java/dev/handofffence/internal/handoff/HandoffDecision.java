package dev.handofffence.internal.handoff;

import dev.handofffence.HandoffResult;
import dev.handofffence.internal.store.TransactionId;

/**
 * A fence decision and the transaction that must commit for it to take effect.
 *
 * @param isCommitted whether the final round trip already confirmed the commit
 */
public record HandoffDecision(
    boolean handoffPrepared, TransactionId transactionId, boolean isCommitted)
    implements HandoffResult {}
