package dev.handofffence.console;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * The thread pool of {@link ConsoleServer}. It disconnects slow clients: when a thread has waited
 * too long for network I/O, a timer interrupts the thread. The interrupt closes the connection. The
 * JDK's HTTP server has its own timeouts, but they can only be set for the whole JVM.
 */
final class RequestThreads implements Executor, AutoCloseable {
  /** The maximum number of concurrent requests, including those waiting for network I/O. */
  private static final int MAX_EXCHANGES = 256;

  private static final long SHUTDOWN_TIMEOUT_SECONDS = 5;

  private final ThreadPoolExecutor threads =
      new ThreadPoolExecutor(
          MAX_EXCHANGES, MAX_EXCHANGES, 10, TimeUnit.SECONDS, new LinkedBlockingQueue<>());
  private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
  private final Map<Thread, Long> deadlines = new HashMap<>();
  private final long timeoutNanos;

  RequestThreads(Duration timeout) {
    timeoutNanos = timeout.toNanos();
    threads.allowCoreThreadTimeOut(true);
    var _ = timer.scheduleWithFixedDelay(this::interruptOverdue, 1, 1, TimeUnit.SECONDS);
  }

  @Override
  public void execute(Runnable exchange) {
    threads.execute(() -> {
      startTimeout();
      try {
        exchange.run();
      } finally {
        stopTimeout();
      }
    });
  }

  /**
   * Runs application or database code on the current thread. The I/O timeout is disabled during
   * this call and restarts afterward.
   */
  <T> T handle(Supplier<T> handler) {
    stopTimeout();
    try {
      return handler.get();
    } finally {
      startTimeout();
    }
  }

  private synchronized void startTimeout() {
    deadlines.put(Thread.currentThread(), System.nanoTime() + timeoutNanos);
  }

  private synchronized void stopTimeout() {
    deadlines.remove(Thread.currentThread());
    // Clear any interrupt that arrived after the I/O finished, so that it cannot abort the handler.
    Thread.interrupted();
  }

  private synchronized void interruptOverdue() {
    try {
      deadlines.forEach((thread, deadline) -> {
        if (System.nanoTime() - deadline >= 0) {
          thread.interrupt();
        }
      });
    } catch (OutOfMemoryError e) {
      // Swallow it, because the timer would never run a task again that has thrown.
    }
  }

  @Override
  public void close() {
    timer.shutdownNow();
    threads.shutdown();
    try {
      threads.awaitTermination(SHUTDOWN_TIMEOUT_SECONDS, TimeUnit.SECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } finally {
      threads.shutdownNow();
    }
  }
}
