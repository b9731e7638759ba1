package dev.handofffence.testing;

import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/** Tracks a proxy's threads and their first failure. */
final class WireThreads {

  /** A task that handles its own socket errors. */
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

  /** Waits for stopping threads to exit. */
  void awaitEnd(Duration timeout) {
    long deadline = System.nanoTime() + timeout.toNanos();
    try {
      for (Thread thread = any(); thread != null; thread = any()) {
        TimeUnit.NANOSECONDS.timedJoin(thread, deadline - System.nanoTime());
        if (System.nanoTime() > deadline) {
          throw new IllegalStateException("Still running after " + timeout + ": " + running);
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt(); // the daemon threads are already stopping
    }
  }

  private @Nullable Thread any() {
    return running.stream().findAny().orElse(null);
  }

  /** Returns the first failure, once. */
  @Nullable Exception takeFailure() {
    return failure.getAndSet(null);
  }
}
