package dev.handofffence.internal.handoff;

/** A change to the database session that a handoff callback must not make. */
enum SessionChange {
  TRANSACTION_ENDED("ended the transaction"),
  SCOPES_CHANGED("changed the setting durable.scopes"),
  ROLE_CHANGED("changed the session's role"),
  ROLE_CHANGED_OR_GRANT_MISSING("changed the session's role, or the role lacks a grant"),
  ACCESS_MODE_CHANGED("changed the transaction's access mode"),
  SAVEPOINT_ROLLED_BACK("rolled back to a savepoint of the fence");

  /** What the callback did, for the error message. */
  final String action;

  SessionChange(String action) {
    this.action = action;
  }
}
