package dev.handofffence.spring;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.util.Objects;
import org.jooq.ConnectionProvider;
import org.jooq.Transaction;
import org.jooq.TransactionContext;
import org.jooq.TransactionProvider;
import org.jooq.exception.DataAccessException;

/**
 * Implements jOOQ's nested transactions, {@code DSLContext.transaction(..)}, with savepoints.
 * jOOQ's default {@link TransactionProvider} would commit the enclosing Spring transaction.
 */
record Savepoints(ConnectionProvider connections) implements TransactionProvider {

  private record NestedTransaction(Savepoint savepoint) implements Transaction {}

  private interface ConnectionAction {
    void accept(Connection connection) throws SQLException;
  }

  @Override
  public void begin(TransactionContext context) {
    run(connection -> context.transaction(new NestedTransaction(connection.setSavepoint())));
  }

  @Override
  public void commit(TransactionContext context) {
    run(connection -> connection.releaseSavepoint(savepoint(context)));
  }

  @Override
  public void rollback(TransactionContext context) {
    run(connection -> connection.rollback(savepoint(context)));
  }

  private static Savepoint savepoint(TransactionContext context) {
    return ((NestedTransaction) Objects.requireNonNull(context.transaction())).savepoint;
  }

  private void run(ConnectionAction action) {
    Connection connection = Objects.requireNonNull(connections.acquire());
    try {
      action.accept(connection);
    } catch (SQLException e) {
      throw new DataAccessException("A savepoint failed", e);
    } finally {
      connections.release(connection);
    }
  }
}
