package dev.handofffence.internal.loop;

import dev.handofffence.internal.thread.Threads;

/**
 * Lets a shutdown or a {@code runOnce} call wait for what the worker has begun. A task is a claim
 * query, a reconciler call, or an attempt whose outcome is not recorded yet. Thread-safe.
 */
public final class InFlightTasks {

  private int count;
  private boolean rejectsClaims;

  /**
   * Counts a claim query as in flight, and returns true. Once shutdown has called {@link
   * #rejectClaims}, returns false instead, and the caller must not send the query.
   */
  public synchronized boolean tryBeginClaim() {
    if (!rejectsClaims) {
      begin();
    }
    return !rejectsClaims;
  }

  public synchronized void rejectClaims() {
    rejectsClaims = true;
  }

  public synchronized void begin() {
    count++;
  }

  public synchronized void end() {
    if (--count == 0) {
      notifyAll();
    }
  }

  /** Waits uninterruptibly until no task is in flight. Returns false on timeout. */
  public synchronized boolean awaitIdle(long timeoutNanos) {
    return Threads.await(this, () -> count == 0, timeoutNanos);
  }
}
