package dev.handofffence.internal.handoff;

/** The party that begins and commits the transaction of a handoff. */
enum TransactionOwner {
  /**
   * The application, which passes its own transaction. The fence does not change that transaction's
   * timeouts.
   */
  CALLER,
  /**
   * A framework such as Spring, which begins a transaction at the library's request. The {@link
   * HandoffTimeouts} apply.
   */
  FRAMEWORK,
  /**
   * The library, which sends BEGIN and COMMIT in the same round trips as the fence's own
   * statements. The {@link HandoffTimeouts} apply.
   */
  LIBRARY;

  /**
   * Returns whether the fence must use savepoints to undo a failed handoff. An application's
   * transaction may contain earlier writes that must survive. A transaction that a framework or the
   * library began contains only the handoff, so it is rolled back as a whole.
   */
  boolean needsSavepoints() {
    return this == CALLER;
  }
}
