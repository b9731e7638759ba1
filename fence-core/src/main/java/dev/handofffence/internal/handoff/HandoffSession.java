package dev.handofffence.internal.handoff;

/**
 * A snapshot of the caller's session settings.
 *
 * @param scopes the value of {@code durable.scopes}; empty if unset
 * @param marker the value of {@code durable.handoff}
 * @param user the current user, which {@code SET ROLE} changes
 * @param transactionId the 64-bit transaction id
 */
record HandoffSession(
    String scopes,
    String marker,
    String user,
    String searchPath,
    String readOnly,
    long transactionId) {

  boolean isReadOnly() {
    return readOnly.equals("on");
  }
}
