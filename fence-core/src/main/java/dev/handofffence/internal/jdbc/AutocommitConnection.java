package dev.handofffence.internal.jdbc;

import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import dev.handofffence.internal.sql.SqlFailure;
import java.sql.Connection;
import java.sql.SQLException;
import javax.sql.DataSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A connection of the library's own in autocommit mode, on which one round trip is one transaction
 * that has committed when it returns.
 */
public final class AutocommitConnection {

  /** The oldest PostgreSQL whose features the statements use. */
  public static final int OLDEST_SERVER = 16;

  private static final Logger LOG = LoggerFactory.getLogger(AutocommitConnection.class);

  private AutocommitConnection() {}

  /**
   * Opens a connection, uses it and gives it back as it was.
   *
   * @param operation what is being done, for the message of a failure
   * @throws FenceException DUR101 when its isolation level is not READ COMMITTED or the driver
   *     cannot send several statements at once; DUR103 when there is no connection, it is lost, or
   *     the server is too old
   * @throws org.jooq.exception.DataAccessException any other failure of the database
   */
  public static <T> T with(DataSource source, String operation, SqlFunction<T> use) {
    return withAnyIsolation(
        source,
        operation,
        connection -> {
          if (!IsolationLevel.isReadCommitted(connection)) {
            throw CallersTransaction.required("the isolation level is not read committed");
          }
          return use.apply(connection);
        });
  }

  /**
   * The same for statements that check the isolation level themselves, or judge nothing by what
   * they read: spares the trip that asks for it.
   *
   * @param operation what is being done, for the message of a failure
   * @throws FenceException DUR101 when the driver cannot send several statements at once; DUR103
   *     when there is no connection, it is lost, or the server is too old
   * @throws org.jooq.exception.DataAccessException any other failure of the database
   */
  public static <T> T withAnyIsolation(DataSource source, String operation, SqlFunction<T> use) {
    Connection connection = open(source);
    boolean isAutocommit = true;
    try {
      requireSupportedServer(connection);
      CallersTransaction.requireSupportedModes(connection);
      isAutocommit = connection.getAutoCommit();
      if (!isAutocommit) {
        connection.setAutoCommit(true);
      }
      return use.apply(connection);
    } catch (SQLException e) {
      throw failure(connection, operation, e);
    } catch (Error e) {
      StoreConnection.abandon(connection);
      throw e;
    } finally {
      if (!isAutocommit) {
        endAutocommit(connection);
      }
      close(connection);
    }
  }

  private static RuntimeException failure(
      Connection connection, String operation, SQLException failure) {
    return FailureKind.of(failure) == FailureKind.NOT_GRANTED
        ? GrantedRolesSql.otherLogins(connection)
            .<RuntimeException>map(logins -> SqlFailure.ofUnknownRole(operation, logins, failure))
            .orElseGet(() -> SqlFailure.ofStatement(operation, failure))
        : SqlFailure.ofStatement(operation, failure);
  }

  private static Connection open(DataSource source) {
    try {
      return source.getConnection();
    } catch (SQLException | RuntimeException e) { // pools and bad URLs throw unchecked ones
      throw SqlFailure.ofConnecting(e);
    }
  }

  private static void requireSupportedServer(Connection connection) throws SQLException {
    int major = connection.getMetaData().getDatabaseMajorVersion();
    if (major < OLDEST_SERVER) {
      throw new FenceException(
          Problem.STORE_UNAVAILABLE,
          "the server is PostgreSQL " + major + "; " + OLDEST_SERVER + " or newer is needed");
    }
  }

  /** Not every pool does it: the next borrower's statements would commit one by one. */
  private static void endAutocommit(Connection connection) {
    try {
      connection.setAutoCommit(false);
    } catch (SQLException e) {
      LOG.debug("The connection is broken, and its pool discards it", e);
    }
  }

  /** The statements have committed or failed by now; a failing close changes neither. */
  private static void close(Connection connection) {
    try {
      connection.close();
    } catch (SQLException e) {
      LOG.warn("Closing a connection failed with SQLSTATE {}", e.getSQLState());
    }
  }
}
