package dev.handofffence.operator;

import java.time.Instant;

/**
 * An active pause.
 *
 * @param target the paused jobs; pass it to {@link FlowAdmin#resume(FlowTarget, AuditInfo)}
 * @param pausedAt when the pause began
 * @param actor who paused the jobs
 * @param reason the reason that was given
 */
public record PauseView(FlowTarget target, Instant pausedAt, String actor, String reason) {

  /** Omits the actor and reason, which may contain personal data. */
  @Override
  public String toString() {
    return target + " paused at " + pausedAt;
  }
}
