package dev.handofffence;

import java.util.Optional;
import org.jooq.Configuration;
import org.jooq.TransactionalCallable;

/**
 * Begins and commits transactions of the application. For jOOQ alone {@code db::transactionResult}
 * is one; frameworks have their own.
 */
@FunctionalInterface
public interface TransactionRunner {

  /** Runs the body in a new READ COMMITTED transaction, commits it and returns the connection. */
  <T> T inNewTransaction(TransactionalCallable<T> body);

  /**
   * Writes what the framework still holds back in a transaction of {@link #inNewTransaction}, such
   * as changed entities. Called after the application's step, so that the fence sees whether it
   * fails.
   */
  default void flush(Configuration transaction) {}

  /** Returns the transaction that the framework has open on this thread. */
  default Optional<Configuration> current() {
    return Optional.empty();
  }
}
