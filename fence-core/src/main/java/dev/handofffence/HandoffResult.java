package dev.handofffence;

/**
 * The decision of a {@link HandoffFence}. It is provisional until the transaction commits and
 * applies only to the current attempt. Applications should not implement this interface.
 */
public interface HandoffResult {

  /** {@return whether the callback authorized and recorded the handoff} */
  boolean handoffPrepared();
}
