package dev.handofffence.internal.jdbc;

import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import dev.handofffence.internal.sql.SqlFailure;
import dev.handofffence.internal.sql.TransactionIdSql;
import java.sql.Connection;
import java.sql.SQLException;
import javax.sql.DataSource;
import org.postgresql.core.BaseConnection;
import org.postgresql.core.TransactionState;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Borrows a connection in autocommit mode, in which each round trip is one transaction. */
public final class AutocommitConnection {

  /** The minimum supported PostgreSQL major version. */
  public static final int OLDEST_SERVER = 16;

  private static final Logger LOG = LoggerFactory.getLogger(AutocommitConnection.class);

  private AutocommitConnection() {}

  /**
   * Runs a function with a borrowed connection, then restores and closes the connection.
   *
   * @param operation the subject of error messages
   * @throws FenceException DUR101 if the isolation level is not READ COMMITTED or a driver option
   *     is unsupported; DUR103 if the connection fails or the server is too old
   * @throws org.jooq.exception.DataAccessException for any other database error
   */
  public static <T> T with(DataSource source, String operation, SqlFunction<T> action) {
    return withAnyIsolation(
        source,
        operation,
        connection -> {
          if (!IsolationLevel.isReadCommitted(connection)) {
            throw CallersTransaction.required("the isolation level is not read committed");
          }
          return action.apply(connection);
        });
  }

  /**
   * Like {@link #with}, but saves the round trip that checks the isolation level. Use it for
   * statements that check it themselves or do not depend on it.
   */
  public static <T> T withAnyIsolation(DataSource source, String operation, SqlFunction<T> action) {
    Connection connection = open(source);
    boolean isAutocommit = true;
    try {
      requireSupportedServer(connection);
      CallersTransaction.requireSupportedModes(connection);
      isAutocommit = connection.getAutoCommit();
      if (!isAutocommit) {
        requireNoPendingWrites(connection);
        connection.setAutoCommit(true);
      }
      return action.apply(connection);
    } catch (SQLException e) {
      throw failure(connection, operation, e);
    } catch (Error e) {
      StoreConnection.abort(connection);
      throw e;
    } finally {
      if (!isAutocommit) {
        restoreManualCommit(connection);
      }
      close(connection);
    }
  }

  /**
   * A transaction-aware data source returns the application's connection, and enabling autocommit
   * would commit its transaction. An open transaction alone proves nothing, because pools leave one
   * behind when they initialize a connection.
   */
  private static void requireNoPendingWrites(Connection connection) throws SQLException {
    if (connection.isWrapperFor(BaseConnection.class)
        && connection.unwrap(BaseConnection.class).getTransactionState() != TransactionState.IDLE
        && TransactionIdSql.hasWritten(connection)) {
      throw CallersTransaction.required(
          "The DataSource returned a connection with uncommitted changes. Pass that transaction"
              + " to in(), or give the library the pool instead of a transaction-aware proxy.");
    }
  }

  private static RuntimeException failure(
      Connection connection, String operation, SQLException failure) {
    return FailureKind.of(failure) == FailureKind.NOT_GRANTED
        ? GrantedRolesSql.describeServiceRoles(connection)
            .<RuntimeException>map(roles -> SqlFailure.ofUnknownRole(operation, roles, failure))
            .orElseGet(() -> SqlFailure.ofStatement(operation, failure))
        : SqlFailure.ofStatement(operation, failure);
  }

  private static Connection open(DataSource source) {
    try {
      return source.getConnection();
    } catch (SQLException | RuntimeException e) { // pools and bad URLs cause unchecked exceptions
      throw SqlFailure.ofConnecting(e);
    }
  }

  private static void requireSupportedServer(Connection connection) throws SQLException {
    String product = connection.getMetaData().getDatabaseProductName();
    if (!"PostgreSQL".equals(product)) {
      throw new FenceException(
          Problem.UNSUPPORTED_DATABASE, "the DataSource connects to " + product);
    }
    int major = connection.getMetaData().getDatabaseMajorVersion();
    if (major < OLDEST_SERVER) {
      throw new FenceException(
          Problem.STORE_UNAVAILABLE,
          "the server is PostgreSQL " + major + "; " + OLDEST_SERVER + " or newer is needed");
    }
  }

  /** Some pools do not reset autocommit for the next borrower. */
  private static void restoreManualCommit(Connection connection) {
    try {
      connection.setAutoCommit(false);
    } catch (SQLException e) {
      LOG.debug("The connection is broken, and its pool discards it", e);
    }
  }

  /** A failure to close is only logged, because the transaction has already completed. */
  private static void close(Connection connection) {
    try {
      connection.close();
    } catch (SQLException e) {
      LOG.warn("Closing a connection failed with SQLSTATE {}", e.getSQLState());
    }
  }
}
