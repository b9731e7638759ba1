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
  private static final int MIN_SERVER_VERSION = 16;

  private static final Logger LOG = LoggerFactory.getLogger(AutocommitConnection.class);

  private AutocommitConnection() {}

  /**
   * Runs a function with a borrowed connection, then restores the connection's autocommit setting
   * and closes the connection. If the server turns out to be unavailable or read-only, this method
   * also closes the physical connection, so that the pool replaces it.
   *
   * @param operation names the operation in error messages, such as "Rotating the epoch"
   * @throws FenceException {@code TRANSACTION_REQUIRED} if the isolation level is not READ
   *     COMMITTED or a driver option is unsupported; {@code STORE_UNAVAILABLE} if the connection
   *     fails or the server is too old
   * @throws org.jooq.exception.DataAccessException for any other database error
   */
  public static <T> T with(DataSource source, String operation, SqlFunction<T> action) {
    return withAnyIsolation(
        source,
        operation,
        connection -> {
          ConnectionModes.requireReadCommitted(connection, CallersTransaction::unusable);
          return action.apply(connection);
        });
  }

  /**
   * Like {@link #with}, but skips the round trip that checks the isolation level. Use this method
   * if the statements work at any level or check the level themselves.
   */
  public static <T> T withAnyIsolation(DataSource source, String operation, SqlFunction<T> action) {
    Connection connection = open(source);
    boolean isAutocommit = true;
    try {
      requireSupportedServer(connection);
      ConnectionModes.requireSupportedDriver(connection, CallersTransaction::unusable);
      isAutocommit = connection.getAutoCommit();
      if (!isAutocommit) {
        requireNoPendingWrites(connection);
        connection.setAutoCommit(true);
      }
      return action.apply(connection);
    } catch (SQLException e) {
      StoreConnection.abortIfUnavailable(connection, e);
      // If the schema or a privilege is missing because this is a Citus data node, report that.
      DataNodeSql.throwIfExplains(connection, e);
      throw failure(connection, operation, e);
    } catch (RuntimeException e) {
      StoreConnection.abortIfUnavailable(connection, e);
      throw e;
    } catch (Error e) {
      // An Error can leave unread responses on the socket, so the connection must not be reused.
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
   * Rejects a connection that has uncommitted writes. A transaction-aware data source can return
   * the application's current connection, and enabling autocommit would commit those writes. An
   * open transaction without writes is allowed, because some pools leave one open when they
   * initialize a connection.
   */
  private static void requireNoPendingWrites(Connection connection) throws SQLException {
    if (connection.isWrapperFor(BaseConnection.class)
        && connection.unwrap(BaseConnection.class).getTransactionState() != TransactionState.IDLE
        && TransactionIdSql.hasWritten(connection)) {
      throw CallersTransaction.unusable(
          "The DataSource returned a connection with uncommitted changes. Pass that transaction"
              + " to in(), or give the library the pool instead of a transaction-aware proxy.");
    }
  }

  /**
   * Converts an SQL error to an unchecked exception. If the wrong database role was used, the
   * message names the correct roles.
   */
  private static RuntimeException failure(
      Connection connection, String operation, SQLException failure) {
    return FailureKind.of(failure) == FailureKind.NOT_GRANTED
        ? ServiceRolesSql.describeServiceRoles(connection)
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
    if (major < MIN_SERVER_VERSION) {
      throw new FenceException(
          Problem.STORE_UNAVAILABLE,
          "the server is PostgreSQL " + major + "; " + MIN_SERVER_VERSION + " or newer is needed");
    }
  }

  /** Disables autocommit again, because some pools do not reset it for the next borrower. */
  private static void restoreManualCommit(Connection connection) {
    try {
      connection.setAutoCommit(false);
    } catch (SQLException e) {
      LOG.debug("Could not restore the autocommit setting of a broken connection", e);
    }
  }

  /** Closes the connection. A failure is only logged, because the transaction has completed. */
  private static void close(Connection connection) {
    try {
      connection.close();
    } catch (SQLException e) {
      LOG.warn("Closing a connection failed with SQLSTATE {}", e.getSQLState());
    }
  }
}
