package dev.handofffence.spring;

import java.time.Duration;

/**
 * The worker's two shutdown timeouts, which together fit into {@code
 * spring.lifecycle.timeout-per-shutdown-phase}. After that time Spring closes the connection pool,
 * and attempts can no longer record their outcomes.
 *
 * @param drain how long to wait before canceling running attempts
 * @param stop how long to wait for the canceled attempts to end
 */
record ShutdownTimeouts(Duration drain, Duration stop) {

  private static final Duration MAX_SAFETY_MARGIN = Duration.ofSeconds(3);
  private static final Duration MAX_STOP_TIMEOUT = Duration.ofSeconds(10);

  /**
   * Divides Spring's timeout between draining and stopping, after subtracting a safety margin.
   * Stopping gets up to a third of the time, and draining gets the rest.
   */
  static ShutdownTimeouts within(Duration phaseTimeout) {
    Duration usable = phaseTimeout.minus(min(MAX_SAFETY_MARGIN, phaseTimeout.dividedBy(4)));
    Duration stop = min(MAX_STOP_TIMEOUT, usable.dividedBy(3));
    return new ShutdownTimeouts(usable.minus(stop), stop);
  }

  private static Duration min(Duration first, Duration second) {
    return first.compareTo(second) < 0 ? first : second;
  }
}
