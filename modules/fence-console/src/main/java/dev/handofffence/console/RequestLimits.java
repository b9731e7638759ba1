package dev.handofffence.console;

import dev.handofffence.console.ConsoleUser.Permission;
import java.time.Duration;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Limits the database work of one console, which may share its connection pool with the
 * application. Viewers have their own limit, so that they cannot lock out operators. Thread-safe.
 */
final class RequestLimits {

  private static final Duration MAX_WAIT = Duration.ofSeconds(30);

  private final Semaphore viewers = new Semaphore(2, true);
  private final Semaphore operators = new Semaphore(3, true);
  private final Semaphore diagnostics = new Semaphore(1);

  /** Waits for the request's turn, and then runs its handler. */
  ConsoleResponse page(ConsoleRequest request, Supplier<ConsoleResponse> handler) {
    Semaphore turns = request.user().has(Permission.OPERATE) ? operators : viewers;
    return run(
        turns,
        MAX_WAIT,
        handler,
        () -> ErrorPage.of(request, 429, "The console is busy. Try again in a moment."));
  }

  /** Runs the diagnostics, which read every job, unless they are running already. */
  ConsoleResponse diagnostics(ConsoleRequest request, Supplier<ConsoleResponse> handler) {
    return run(
        diagnostics,
        Duration.ZERO,
        handler,
        () -> ErrorPage.of(request, 429, "The diagnostics are already running. Try again later."));
  }

  private static ConsoleResponse run(
      Semaphore turns,
      Duration maxWait,
      Supplier<ConsoleResponse> handler,
      Supplier<ConsoleResponse> busy) {
    try {
      if (!turns.tryAcquire(maxWait.toNanos(), TimeUnit.NANOSECONDS)) {
        return busy.get();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return busy.get();
    }
    try {
      return handler.get();
    } finally {
      turns.release();
    }
  }
}
