package dev.handofffence.internal.thread;

import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/**
 * Wakes one waiting thread. If the thread is not waiting when the signal is sent, its next wait
 * returns immediately.
 */
public final class WakeSignal {

  private final Semaphore signals = new Semaphore(0);

  public void signal() {
    if (signals.availablePermits() == 0) {
      signals.release();
    }
  }

  /**
   * Waits for a signal, an interrupt or the timeout. A positive timeout below 1 ms is rounded up.
   */
  public void await(long nanos) {
    try {
      if (signals.tryAcquire(nanos <= 0 ? 0 : Math.max(1_000_000, nanos), TimeUnit.NANOSECONDS)) {
        signals.drainPermits();
      }
    } catch (InterruptedException e) {
      // The library owns this thread. Restoring the interrupt flag would end every later wait.
    }
  }
}
