package dev.handofffence.spring;

import java.time.Duration;
import java.util.concurrent.locks.LockSupport;

/** Retries an assertion until it passes, with a timeout that allows for slow machines. */
final class Eventually {

  private static final long TIMEOUT_NANOS = Duration.ofMinutes(5).toNanos();

  private Eventually() {}

  static void that(Runnable assertion) {
    that(Duration.ofMillis(20), assertion);
  }

  static void that(Duration interval, Runnable assertion) {
    long deadline = System.nanoTime() + TIMEOUT_NANOS;
    while (true) {
      try {
        assertion.run();
        return;
      } catch (AssertionError e) {
        if (deadline - System.nanoTime() < 0) {
          throw e;
        }
        LockSupport.parkNanos(interval.toNanos());
      }
    }
  }
}
