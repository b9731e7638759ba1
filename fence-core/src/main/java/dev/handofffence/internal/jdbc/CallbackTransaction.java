package dev.handofffence.internal.jdbc;

import dev.handofffence.internal.sql.SqlFailure;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Savepoint;
import org.jooq.Configuration;
import org.jooq.ConnectionProvider;
import org.jooq.DSLContext;
import org.jooq.Transaction;
import org.jooq.TransactionContext;
import org.jooq.TransactionProvider;
import org.jspecify.annotations.Nullable;
import org.postgresql.core.BaseConnection;
import org.postgresql.core.TransactionState;

/**
 * The {@code tx} of one call of a callback. A statement through it runs in the callback's
 * transaction or throws {@code TRANSACTION_REQUIRED} (protocol section 6).
 *
 * <p>The application's own configuration does not ensure that. It may look up a connection for each
 * statement, and it stays usable after the commit. Other threads are refused, because their
 * statements could race with the commit.
 */
public final class CallbackTransaction implements AutoCloseable {

  private final Connection connection;
  private final BaseConnection driver;
  private final DSLContext dsl;

  /** The thread that runs the callback, or null after it has returned. */
  private volatile @Nullable Thread owner = Thread.currentThread();

  /**
   * Binds a copy of the application's configuration to a transaction and to the current thread.
   *
   * @param connection the transaction's connection, which the caller holds until {@link #close}
   */
  public CallbackTransaction(Configuration application, Connection connection) {
    this.connection = connection;
    this.driver = driverOf(connection);
    // jOOQ's own transaction providers would replace our connection provider with theirs, which
    // they also keep in data(). So remove both.
    Configuration copy = application.derive(new Savepoints());
    copy.data().values().removeIf(ConnectionProvider.class::isInstance);
    this.dsl = copy.set(new SameConnection()).dsl();
  }

  public DSLContext dsl() {
    return dsl;
  }

  @Override
  public void close() {
    owner = null;
  }

  private void requireUsable() {
    if (!Thread.currentThread().equals(owner)) {
      throw CallersTransaction.unusable(
          "A callback's tx, and the records that it has fetched, can run statements only on the"
              + " callback's thread and until the callback returns. Run the statement in the"
              + " callback, or use another transaction.");
    }
    if (driver.getTransactionState() == TransactionState.IDLE) {
      throw CallersTransaction.unusable(
          "The callback's transaction has ended. A callback must not commit or roll back.");
    }
    if (!driver.equals(driverOf(connection))) {
      throw CallersTransaction.unusable(
          "The callback's connection is a proxy that now leads to another transaction.");
    }
  }

  private static BaseConnection driverOf(Connection connection) {
    try {
      return connection.unwrap(BaseConnection.class);
    } catch (SQLException e) {
      throw SqlFailure.ofStatement("Checking the transaction", e);
    }
  }

  private final class SameConnection implements ConnectionProvider {

    @Override
    public Connection acquire() {
      requireUsable();
      return connection;
    }

    @Override
    public void release(Connection released) {}
  }

  private record Nested(Savepoint savepoint) implements Transaction {}

  /**
   * Implements a nested {@code tx.transaction(..)} with savepoints. The application's own
   * transaction provider might commit instead. This class calls the driver directly, because a pool
   * forbids savepoints in a JTA transaction.
   */
  private final class Savepoints implements TransactionProvider {

    @Override
    public void begin(TransactionContext context) {
      requireUsable();
      try {
        context.transaction(new Nested(driver.setSavepoint()));
      } catch (SQLException e) {
        throw SqlFailure.ofStatement("Setting a savepoint", e);
      }
    }

    @Override
    public void commit(TransactionContext context) {
      end(context, false);
    }

    @Override
    public void rollback(TransactionContext context) {
      end(context, true);
    }

    private void end(TransactionContext context, boolean rollsBack) {
      // jOOQ also rolls back if begin() has failed.
      if (context.transaction() instanceof Nested nested) {
        requireUsable(); // after a JTA timeout, another borrower may have the driver's connection
        try {
          if (rollsBack) {
            driver.rollback(nested.savepoint);
          }
          driver.releaseSavepoint(nested.savepoint);
        } catch (SQLException e) {
          throw SqlFailure.ofStatement("Ending a savepoint", e);
        }
      }
    }
  }
}
