package dev.handofffence.internal.worker;

import dev.handofffence.internal.thread.Threads;

/** Counts operations in progress. Thread-safe. */
final class OpenCount {

  private int open;

  synchronized void begin() {
    open++;
  }

  synchronized void end() {
    open--;
    if (open == 0) {
      notifyAll();
    }
  }

  synchronized int count() {
    return open;
  }

  /** Waits uninterruptibly until the count is zero. */
  void awaitNone() {
    awaitNone(Long.MAX_VALUE / 2);
  }

  /** Waits uninterruptibly until the count is zero. Returns false on timeout. */
  synchronized boolean awaitNone(long nanos) {
    long deadline = System.nanoTime() + nanos;
    while (open > 0 && deadline - System.nanoTime() > 0) {
      Threads.awaitUninterruptibly(this, deadline - System.nanoTime());
    }
    return open == 0;
  }
}
