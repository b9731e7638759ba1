package dev.handofffence.testing;

import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Starts the threads of a {@link WireProxy} and keeps the first exception that any of them throws.
 */
final class WireThreads {

  /**
   * The code that a thread runs. It must catch expected socket errors, because any exception counts
   * as a failure of the proxy.
   */
  @FunctionalInterface
  interface Task {
    void run() throws Exception;
  }

  private final Set<Thread> running = ConcurrentHashMap.newKeySet();
  private final AtomicReference<@Nullable Exception> failure = new AtomicReference<>();

  void start(String name, Task task) {
    Thread thread = new Thread(() -> run(task), name);
    thread.setDaemon(true);
    running.add(thread);
    thread.start();
  }

  private void run(Task task) {
    try {
      task.run();
    } catch (Exception e) {
      failure.compareAndSet(null, e);
    } finally {
      running.remove(Thread.currentThread());
    }
  }

  /** Waits until all threads have exited. The caller must first close their sockets. */
  void awaitEnd(Duration timeout) {
    long deadline = System.nanoTime() + timeout.toNanos();
    try {
      for (Thread thread = anyRunningThread(); thread != null; thread = anyRunningThread()) {
        TimeUnit.NANOSECONDS.timedJoin(thread, deadline - System.nanoTime());
        if (System.nanoTime() > deadline) {
          throw new IllegalStateException("Still running after " + timeout + ": " + running);
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt(); // the daemon threads are already stopping
    }
  }

  private @Nullable Thread anyRunningThread() {
    return running.stream().findAny().orElse(null);
  }

  /** Returns and clears the recorded exception. Returns null if there is none. */
  @Nullable Exception getAndClearFailure() {
    return failure.getAndSet(null);
  }
}
