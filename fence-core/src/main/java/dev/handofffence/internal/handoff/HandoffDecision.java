package dev.handofffence.internal.handoff;

import dev.handofffence.HandoffResult;

/**
 * The result of a fence call, with the data that {@link CommitVerifier} needs to verify its commit.
 *
 * @param handoffId identifies the handoff record
 * @param transactionId PostgreSQL's 64-bit ID of the handoff's transaction. If the verifier finds
 *     no handoff record, it uses the ID to ask whether that transaction was rolled back or is still
 *     in progress.
 * @param isCommitted whether the fence itself committed the transaction, which makes verification
 *     unnecessary
 */
public record HandoffDecision(
    boolean handoffPrepared, long handoffId, long transactionId, boolean isCommitted)
    implements HandoffResult {}
