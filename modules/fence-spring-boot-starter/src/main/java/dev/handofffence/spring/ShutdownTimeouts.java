package dev.handofffence.spring;

import static java.util.Objects.requireNonNullElse;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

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
   * Stopping gets up to a third of the time, and draining gets the rest. If only one of the two is
   * configured, the other gets no more than what remains.
   *
   * @throws SetupException if the configured timeouts exceed Spring's
   */
  static ShutdownTimeouts within(
      Duration phaseTimeout,
      @Nullable Duration configuredDrain,
      @Nullable Duration configuredStop) {
    Duration usable = phaseTimeout.minus(min(MAX_SAFETY_MARGIN, phaseTimeout.dividedBy(4)));
    Duration defaultStop =
        min(min(MAX_STOP_TIMEOUT, usable.dividedBy(3)), remainder(usable, configuredDrain));
    Duration stop = requireNonNullElse(configuredStop, defaultStop);
    Duration drain = requireNonNullElse(configuredDrain, remainder(usable, stop));
    if (drain.plus(stop).compareTo(phaseTimeout) > 0) {
      throw new SetupException(
          "The worker's shutdown can take %s, but Spring closes the connection pool after %s."
              .formatted(drain.plus(stop), phaseTimeout),
          "Increase spring.lifecycle.timeout-per-shutdown-phase, or reduce"
              + " fence.worker.drain-timeout and fence.worker.stop-timeout.");
    }
    return new ShutdownTimeouts(drain, stop);
  }

  private static Duration remainder(Duration total, @Nullable Duration used) {
    return used == null ? total : total.minus(min(total, used));
  }

  private static Duration min(Duration first, Duration second) {
    return first.compareTo(second) < 0 ? first : second;
  }
}
