package dev.handofffence.spring;

import java.time.Duration;
import java.util.concurrent.locks.LockSupport;

/** Repeats an assertion until it holds; how fast the machine is decides nothing. */
final class Eventually {

  private static final long PATIENCE_NANOS = Duration.ofMinutes(5).toNanos();
  private static final long PAUSE_NANOS = Duration.ofMillis(20).toNanos();

  private Eventually() {}

  static void that(Runnable assertion) {
    long endsAt = System.nanoTime() + PATIENCE_NANOS;
    while (true) {
      try {
        assertion.run();
        return;
      } catch (AssertionError e) {
        if (endsAt - System.nanoTime() < 0) {
          throw e;
        }
        LockSupport.parkNanos(PAUSE_NANOS);
      }
    }
  }
}
