package dev.handofffence;

/** The status of a handoff transaction (protocol section 6). */
@Provisional
public enum TransactionOutcome {
  /** The transaction committed and its writes are durable. */
  COMMITTED,
  /** The handoff was undone by a rollback, a rollback to a savepoint or a server crash. */
  ABORTED,
  /** The transaction is still open. */
  IN_PROGRESS,
  /**
   * The handoff can no longer be confirmed: the attempt's claim on the job has ended, or PostgreSQL
   * has no status for the transaction ID.
   */
  UNKNOWN
}
