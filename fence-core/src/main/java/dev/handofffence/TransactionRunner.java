package dev.handofffence;

import java.util.Optional;
import org.jooq.Configuration;
import org.jooq.TransactionalCallable;

/**
 * Connects the library to the application's transaction manager. With plain jOOQ, use {@code
 * db::transactionResult}. Implementations must be thread-safe.
 */
@FunctionalInterface
public interface TransactionRunner {

  /**
   * Runs the body in a new READ COMMITTED transaction, commits and releases the connection. Rolls
   * back if the body throws.
   *
   * @param <T> the body's result type
   * @param body the code to run
   * @return the body's result
   */
  <T> T inNewTransaction(TransactionalCallable<T> body);

  /**
   * Flushes pending writes, such as modified JPA entities. Called after the application's callback
   * so that the fence detects write failures. Does nothing by default.
   *
   * @param transaction the transaction started by {@link #inNewTransaction}
   */
  default void flush(Configuration transaction) {}

  /** {@return the transaction bound to the current thread, if any; empty by default} */
  default Optional<Configuration> current() {
    return Optional.empty();
  }
}
