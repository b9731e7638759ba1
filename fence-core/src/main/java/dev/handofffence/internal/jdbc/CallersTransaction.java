package dev.handofffence.internal.jdbc;

import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import dev.handofffence.internal.sql.SqlFailure;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Objects;
import org.jooq.Configuration;
import org.jooq.DSLContext;
import org.postgresql.PGConnection;

/** Obtains and validates the connection of a transaction that the application manages. */
public final class CallersTransaction {

  private CallersTransaction() {}

  public static Configuration of(DSLContext transaction) {
    return Objects.requireNonNull(transaction, "transaction").configuration();
  }

  /** Runs a function with the connection of a jOOQ transaction. */
  public static <T> T use(Configuration transaction, SqlFunction<T> action) throws SQLException {
    Connection connection = acquire(transaction);
    try {
      return action.apply(connection);
    } finally {
      transaction.connectionProvider().release(connection);
    }
  }

  /** Returns the connection of a jOOQ transaction, which the caller must release. */
  public static Connection acquire(Configuration transaction) {
    Connection connection = transaction.connectionProvider().acquire();
    if (connection == null) {
      throw unusable("the Configuration has no connection");
    }
    return connection;
  }

  /**
   * Returns whether a jOOQ configuration is bound to the connection that was acquired from it. To
   * find out, this method acquires a connection a second time. Inside a transaction, the
   * configuration returns the same connection again. Outside a transaction, the pool returns a
   * different one.
   */
  @SuppressWarnings("ReferenceEquality")
  public static boolean isPinned(Configuration configuration, Connection acquired)
      throws SQLException {
    Connection second = configuration.connectionProvider().acquire();
    if (second == null) {
      return false;
    }
    try {
      return second == acquired
          || second.unwrap(PGConnection.class) == acquired.unwrap(PGConnection.class);
    } finally {
      configuration.connectionProvider().release(second);
    }
  }

  /**
   * Checks, without a round trip, that the connection is open, is neither read-only nor in
   * autocommit mode, and has supported driver options.
   *
   * @throws FenceException {@link Problem#TRANSACTION_REQUIRED} if one of these checks fails
   */
  public static void require(Connection connection) {
    try {
      if (connection.isClosed()) {
        throw unusable("the connection is closed");
      }
      if (connection.getAutoCommit()) {
        throw unusable("the connection is in autocommit mode");
      }
      ConnectionModes.requireSupportedDriver(connection, CallersTransaction::unusable);
    } catch (SQLException e) {
      throw SqlFailure.ofStatement("Checking the transaction", e);
    }
  }

  /**
   * Creates, but does not throw, the {@link Problem#TRANSACTION_REQUIRED} exception for a missing
   * or unsuitable transaction.
   */
  public static FenceException unusable(String detail) {
    return new FenceException(Problem.TRANSACTION_REQUIRED, detail);
  }
}
