package dev.handofffence.internal.handoff;

/** The two ways in which a fence call can begin (protocol section 6). */
enum Entry {
  /**
   * Waits for its locks and explains a refusal ({@link HandoffEntrySql}). The transaction may
   * contain earlier writes that must survive, so a failed call rolls back to a savepoint.
   */
  FULL,
  /**
   * Never waits, and succeeds only if the claim is current and nobody competes for its job ({@link
   * ShortEntrySql}). The transaction was begun for this call. If the call fails, the transaction is
   * rolled back as a whole.
   */
  SHORT
}
