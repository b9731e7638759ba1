package dev.handofffence;

import java.util.concurrent.CancellationException;

/**
 * Signals that an operation should stop. This is the read-only view of a {@link
 * CancellationSource}. Thread-safe.
 */
public sealed interface CancellationToken permits CancellationSource.Token, NeverCanceled {

  /** {@return a token that is never canceled} */
  static CancellationToken none() {
    return NeverCanceled.INSTANCE;
  }

  /** {@return whether this token has been canceled; cancellation is permanent} */
  boolean isCanceled();

  /**
   * Registers an action to run once on the thread that cancels this token. If the token is already
   * canceled, the action runs immediately on the calling thread.
   *
   * @param action a short action; any exception propagates to the canceling thread after the other
   *     actions have run
   * @return a handle that unregisters the action
   */
  Registration onCancel(Runnable action);

  /**
   * Throws if this token has been canceled.
   *
   * @throws CancellationException if {@link #isCanceled()} is true
   */
  default void throwIfCanceled() {
    if (isCanceled()) {
      throw new CancellationException("The operation was canceled by its token");
    }
  }

  /** A handle to a registered action. */
  @FunctionalInterface
  interface Registration extends AutoCloseable {
    /**
     * Unregisters the action, waiting for it to finish if it is running on another thread.
     * Idempotent.
     */
    @Override
    void close();
  }
}
