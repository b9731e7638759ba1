package dev.handofffence.internal.handoff;

/** The party that begins and commits the transaction of a handoff. */
enum TransactionOwner {
  /** The application does both. The fence changes none of its timeouts. */
  CALLER,
  /** A framework does both, at the library's request. The handoff timeouts apply. */
  FRAMEWORK,
  /** The fence does both, within its two round trips. The handoff timeouts apply. */
  LIBRARY;

  /**
   * Whether the transaction has earlier state to protect. Otherwise it is rolled back as a whole
   * unless the handoff is prepared.
   */
  boolean needsSavepoints() {
    return this == CALLER;
  }
}
