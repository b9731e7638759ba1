package dev.handofffence.internal.worker;

import java.util.Collection;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/**
 * Limits how many connections a worker's handoffs and lookups borrow at once. There are fewer of
 * these slots than calls in flight, because a call to the provider holds no connection.
 * Thread-safe.
 */
final class ConnectionSlots {

  /** The slots are blocked if all are in use, and none has changed hands for this long. */
  private static final long BLOCKED_NANOS = TimeUnit.SECONDS.toNanos(5);

  private final int size;
  private final Semaphore free;
  private final Set<Attempt> holders = ConcurrentHashMap.newKeySet();
  private volatile long acquiredAt = System.nanoTime();

  ConnectionSlots(int size) {
    this.size = size;
    this.free = new Semaphore(size, /* fair= */ true);
  }

  /**
   * Runs a handoff in a slot. If the slots are blocked, the attempt is canceled. That releases its
   * claim without consuming an attempt, so another worker can run the job.
   *
   * @throws CancellationException if the attempt is canceled while it waits
   */
  void handOff(Attempt attempt, Runnable handoff) {
    if (!acquire(() -> attempt.token().isCanceled() || isBlocked())) {
      attempt.cancel();
      throw new CancellationException("The attempt was canceled before its handoff");
    }
    try {
      holders.add(attempt);
      handoff.run();
    } finally {
      free.release();
      holders.remove(attempt);
    }
  }

  /** Runs statements in a slot, however long that takes to get. */
  void run(Runnable statements) {
    acquire(() -> false);
    try {
      statements.run();
    } finally {
      free.release();
    }
  }

  /** An interrupt does not end the wait, but the interrupt flag is preserved. */
  private boolean acquire(BooleanSupplier givesUp) {
    boolean isAcquired = false;
    boolean wasInterrupted = Thread.interrupted();
    do {
      try {
        isAcquired = free.tryAcquire(Loop.RECHECK_NANOS, TimeUnit.NANOSECONDS);
      } catch (InterruptedException e) {
        wasInterrupted = true;
      }
    } while (!isAcquired && !givesUp.getAsBoolean());
    if (isAcquired) {
      acquiredAt = System.nanoTime();
    }
    if (wasInterrupted) {
      Thread.currentThread().interrupt();
    }
    return isAcquired;
  }

  /** Whether no further handoff could start, so that the worker should claim no more jobs. */
  boolean isBlocked() {
    return free.availablePermits() == 0 && System.nanoTime() - acquiredAt > BLOCKED_NANOS;
  }

  boolean areAllHeldBy(Collection<Attempt> attempts) {
    return attempts.stream().filter(holders::contains).count() >= size;
  }
}
