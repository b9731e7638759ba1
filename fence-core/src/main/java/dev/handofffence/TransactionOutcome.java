package dev.handofffence;

/** The status of a handoff transaction (protocol section 6). */
public enum TransactionOutcome {
  /** The transaction committed and its writes are durable. */
  COMMITTED,
  /** The handoff was undone by a rollback, a rollback to a savepoint or a server crash. */
  ABORTED,
  /** The transaction is still open. */
  IN_PROGRESS,
  /**
   * The status is no longer available: the server has discarded it, or another transaction has
   * since settled or locked the permit.
   */
  UNKNOWN
}
