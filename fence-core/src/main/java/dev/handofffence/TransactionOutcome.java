package dev.handofffence;

/** Outcome of the transaction of a handoff (protocol section 6). */
public enum TransactionOutcome {
  /** It committed; its writes are durable. */
  COMMITTED,
  /** It rolled back, also to a savepoint before the handoff, or its server crashed before. */
  ABORTED,
  /** It is still running and may end either way. */
  IN_PROGRESS,
  /**
   * Nothing proves it any more: the server has forgotten it, or the permit has been settled or
   * locked by another transaction since.
   */
  UNKNOWN
}
