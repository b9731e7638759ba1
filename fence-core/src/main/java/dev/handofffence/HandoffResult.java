package dev.handofffence;

/**
 * The decision of a {@link HandoffFence}. It is provisional until the transaction commits and
 * applies only to the current attempt.
 */
public interface HandoffResult {

  /** {@return whether the fence's checks passed and the handoff callback returned true} */
  boolean handoffPrepared();
}
