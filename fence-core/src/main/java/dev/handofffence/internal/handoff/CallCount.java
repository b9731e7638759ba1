package dev.handofffence.internal.handoff;

/** Counts fence calls per transaction. Needs no synchronization because calls never overlap. */
final class CallCount {

  /** Each call uses two savepoints, and PostgreSQL caches 64 subtransactions per transaction. */
  static final int MAX_PER_TRANSACTION = 30;

  private long transactionId;
  private int calls;

  /** Records a call and returns whether the maximum is exceeded. */
  boolean exceeds(long transaction) {
    if (transactionId != transaction) {
      transactionId = transaction;
      calls = 0;
    }
    return ++calls > MAX_PER_TRANSACTION;
  }
}
