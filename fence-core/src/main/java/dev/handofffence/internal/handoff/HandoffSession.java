package dev.handofffence.internal.handoff;

/**
 * The caller's session, as a callback must leave it.
 *
 * @param scopes value of {@code durable.scopes}; empty when none is set
 * @param marker value of {@code durable.handoff}, which belongs to the fence
 * @param user current user, which {@code SET ROLE} changes
 * @param transactionId 64-bit id of the transaction
 */
record HandoffSession(
    String scopes,
    String marker,
    String user,
    String searchPath,
    String readOnly,
    String synchronousCommit,
    long transactionId,
    boolean hasUnboundedTimeout) {

  boolean isReadOnly() {
    return readOnly.equals("on");
  }

  /** Whether a commit waits until it is durable. */
  boolean commitsDurably() {
    return !synchronousCommit.equals("off");
  }
}
