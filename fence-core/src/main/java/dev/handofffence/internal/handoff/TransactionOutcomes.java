package dev.handofffence.internal.handoff;

import dev.handofffence.HandoffNotCommittedException;
import dev.handofffence.TransactionOutcome;
import dev.handofffence.internal.store.TransactionId;

/**
 * Asks the store what became of a transaction, on a fresh connection to its primary (protocol
 * section 6). Thread-safe.
 *
 * <p>JDBC's {@code commit()} returns normally when an SQL error was swallowed before it, although
 * PostgreSQL rolled back; and a commit whose answer was lost may have happened. Ask before the
 * provider is called.
 */
public interface TransactionOutcomes {

  /**
   * {@return what became of the transaction}
   *
   * @param transaction from the result of a prepared handoff
   * @throws dev.handofffence.FenceException DUR103 when the store cannot be reached, DUR115 or
   *     DUR108 when it is another store or epoch, or not the primary
   */
  TransactionOutcome outcomeOf(TransactionId transaction);

  /**
   * Returns when the transaction has committed; call it between {@code commit()} and the provider.
   *
   * @param transaction from the result of a prepared handoff
   * @throws HandoffNotCommittedException when it has not, or nothing proves that it has: do not
   *     call the provider
   * @throws dev.handofffence.FenceException as {@link #outcomeOf}
   */
  default void requireCommitted(TransactionId transaction) {
    TransactionOutcome outcome = outcomeOf(transaction);
    if (outcome != TransactionOutcome.COMMITTED) {
      throw new HandoffNotCommittedException(outcome);
    }
  }
}
