package dev.handofffence;

import java.util.Optional;
import java.util.function.Function;
import org.jooq.DSLContext;

/**
 * One attempt of a Work. Valid until {@code execute} returns.
 *
 * @param <P> type of the payload
 * @param <R> type of the result
 */
public interface WorkContext<P, R> extends Work<P, R> {

  /**
   * Decides whether this attempt may still have its effect. {@code thenSend} begins a transaction,
   * locks the library's rows, runs the step, commits, returns the connection and proves the commit;
   * then it calls the provider.
   *
   * <p>If any of this fails, nothing is sent and the Work is tried again, with a code for the
   * reason.
   */
  Handoff<Void, R> handOff(Callback step);

  /**
   * Does the same for a send that needs what was read under the lock, such as the current card.
   *
   * @param step returns empty to deny the handoff
   */
  <T> Handoff<T, R> handOffWith(Function<DSLContext, Optional<T>> step);

  /** Fires on loss of the lease, cancellation, deadline, timeout and shutdown. */
  CancellationToken cancellation();

  /** Returns the fence for transactions that you begin and commit yourself. */
  HandoffFence fence();

  /** The application's part of a handoff: database work on {@code tx}, and nothing else. */
  @FunctionalInterface
  interface Callback {

    /**
     * Reads the authority again, under a lock, and records the handoff.
     *
     * @return false to deny the handoff, which rolls back what this step wrote
     */
    boolean authorizeAndRecord(DSLContext tx);
  }
}
