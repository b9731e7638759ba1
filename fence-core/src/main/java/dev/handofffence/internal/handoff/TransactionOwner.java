package dev.handofffence.internal.handoff;

/** The party that begins and commits the transaction of a handoff. */
enum TransactionOwner {
  /** The application. The fence does not change the transaction's timeouts. */
  CALLER,
  /** A framework, at the library's request. The handoff timeouts apply. */
  FRAMEWORK,
  /** The fence itself, within its two round trips. The handoff timeouts apply. */
  LIBRARY;

  /**
   * Whether the transaction has earlier state to protect. Otherwise it is rolled back as a whole
   * unless the handoff is prepared.
   */
  boolean needsSavepoints() {
    return this == CALLER;
  }
}
