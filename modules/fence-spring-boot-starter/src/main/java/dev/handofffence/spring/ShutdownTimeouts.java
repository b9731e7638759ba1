package dev.handofffence.spring;

import java.time.Duration;

/**
 * Splits Spring's shutdown phase timeout. Attempts must finish within it, because outcomes cannot
 * be recorded after the pool closes.
 *
 * @param drain how long to wait before canceling running attempts
 * @param stop how long to wait after canceling them
 */
record ShutdownTimeouts(Duration drain, Duration stop) {

  private static final Duration MARGIN = Duration.ofSeconds(3);
  private static final Duration MAX_STOP_TIMEOUT = Duration.ofSeconds(10);

  static ShutdownTimeouts within(Duration phaseTimeout) {
    Duration usable = phaseTimeout.minus(min(MARGIN, phaseTimeout.dividedBy(4)));
    Duration stop = min(MAX_STOP_TIMEOUT, usable.dividedBy(3));
    return new ShutdownTimeouts(usable.minus(stop), stop);
  }

  private static Duration min(Duration first, Duration second) {
    return first.compareTo(second) < 0 ? first : second;
  }
}
