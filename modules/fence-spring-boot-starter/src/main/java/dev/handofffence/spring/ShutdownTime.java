package dev.handofffence.spring;

import java.time.Duration;

/**
 * Divides the time that Spring gives to a phase of its shutdown. Afterwards pools are closed, and
 * an attempt that still runs could not be recorded.
 *
 * @param drain for attempts to end by themselves
 * @param stop for what then still runs, after its token was fired
 */
record ShutdownTime(Duration drain, Duration stop) {

  private static final Duration MARGIN = Duration.ofSeconds(3);
  private static final Duration LONGEST_STOP = Duration.ofSeconds(10);

  static ShutdownTime within(Duration phase) {
    Duration usable = phase.minus(shorter(MARGIN, phase.dividedBy(4)));
    Duration stop = shorter(LONGEST_STOP, usable.dividedBy(3));
    return new ShutdownTime(usable.minus(stop), stop);
  }

  private static Duration shorter(Duration one, Duration other) {
    return one.compareTo(other) < 0 ? one : other;
  }
}
