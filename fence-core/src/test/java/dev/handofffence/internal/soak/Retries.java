package dev.handofffence.internal.soak;

import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import dev.handofffence.internal.jdbc.FailureKind;
import java.time.Duration;
import java.util.concurrent.Callable;

/** Retries the soak test's own database operations, which a server restart can interrupt. */
final class Retries {

  private static final long MAX_NANOS = Duration.ofMinutes(2).toNanos();
  private static final long SLOW_NANOS = Duration.ofSeconds(5).toNanos();

  private Retries() {}

  /**
   * Runs the operation and returns its result. After an outage or a lock conflict, retries the
   * operation for up to two minutes.
   */
  static <T> T retry(Callable<T> operation) {
    long startedAt = System.nanoTime();
    String lastError = "none";
    while (true) {
      try {
        T result = operation.call();
        reportSlow(System.nanoTime() - startedAt, lastError);
        return result;
      } catch (Exception e) {
        if (!isOutage(e)) {
          throw unchecked(e);
        } else if (System.nanoTime() - startedAt > MAX_NANOS) {
          throw new AssertionError("The database did not recover in time", e);
        }
        lastError = e + " because of " + e.getCause();
      }
      pause(50);
    }
  }

  /**
   * Logs an operation that was slow. Slowness does not fail the test, because the machine may be
   * busy.
   */
  private static void reportSlow(long nanos, String lastError) {
    if (nanos > SLOW_NANOS) {
      String caller =
          StackWalker.getInstance().walk(s -> s.skip(2).findFirst().orElseThrow()).toString();
      WorkSoak.report("%.1f s at %s; last error: %s".formatted(nanos / 1e9, caller, lastError));
    }
  }

  static void pause(long millis) {
    try {
      Thread.sleep(millis);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException(e);
    }
  }

  private static boolean isOutage(Exception e) {
    if (e instanceof FenceException fenceException) {
      return fenceException.problem() == Problem.STORE_UNAVAILABLE;
    }
    FailureKind kind = FailureKind.of(e);
    return kind == FailureKind.UNAVAILABLE || kind == FailureKind.BUSY;
  }

  private static RuntimeException unchecked(Exception e) {
    return e instanceof RuntimeException runtimeException
        ? runtimeException
        : new IllegalStateException(e);
  }
}
