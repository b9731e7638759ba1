package dev.handofffence.internal.handoff;

/**
 * Counts the calls of one fence in the current transaction, so that {@link FenceWarnings} can warn
 * about too many. It needs no synchronization, because the calls of a fence never overlap.
 */
final class CallCount {

  /**
   * A warning is logged above this number of calls per transaction. Each call creates two
   * subtransactions, and PostgreSQL slows down when a transaction has more than 64.
   */
  static final int MAX_PER_TRANSACTION = 30;

  private long transactionId;
  private int calls;

  /** Counts a call. The count restarts if the previous call used another transaction. */
  void increment(long currentTransactionId) {
    calls = transactionId == currentTransactionId ? calls + 1 : 1;
    transactionId = currentTransactionId;
  }

  boolean isOverLimit() {
    return calls > MAX_PER_TRANSACTION;
  }
}
