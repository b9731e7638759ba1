package dev.handofffence.internal.handoff;

import dev.handofffence.HandoffResult;

/**
 * A fence decision and the transaction that must commit for it to take effect.
 *
 * @param handoffId identifies the handoff record
 * @param transactionId the 64-bit transaction id, used only to explain a missing record
 * @param isCommitted whether the final round trip already confirmed the commit
 */
public record HandoffDecision(
    boolean handoffPrepared, long handoffId, long transactionId, boolean isCommitted)
    implements HandoffResult {}
