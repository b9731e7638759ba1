package dev.handofffence.internal.jdbc;

import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import dev.handofffence.internal.sql.SqlFailure;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;
import org.jooq.Configuration;
import org.jooq.ConnectionProvider;
import org.postgresql.PGConnection;

/** Access to a transaction that the caller manages. */
public final class CallersTransaction {

  private CallersTransaction() {}

  /** Runs a function with the connection of a jOOQ transaction. */
  public static <T> T use(Configuration transaction, SqlFunction<T> action) throws SQLException {
    ConnectionProvider provider = transaction.connectionProvider();
    Connection connection = provider.acquire();
    if (connection == null) {
      throw required("the Configuration has no connection");
    }
    try {
      return action.apply(connection);
    } finally {
      provider.release(connection);
    }
  }

  /**
   * Returns whether a configuration always provides the acquired connection. A plain pool provides
   * a different one each time, which belongs to no transaction.
   */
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
   * Validates the connection without a round trip.
   *
   * @throws FenceException DUR101 if there is no read-write transaction or a driver option is
   *     unsupported
   */
  public static void require(Connection connection) {
    try {
      if (connection.isClosed()) {
        throw required("the connection is closed");
      }
      if (connection.getAutoCommit()) {
        throw required("the connection is in autocommit mode");
      }
      requireSupportedModes(connection);
    } catch (SQLException e) {
      throw SqlFailure.ofStatement("Checking the transaction", e);
    }
  }

  /** Throws DUR101 if a driver option is unsupported. */
  static void requireSupportedModes(Connection connection) throws SQLException {
    Optional<String> unsupported = DriverModes.unsupported(connection);
    if (unsupported.isPresent()) {
      throw required(unsupported.get());
    }
  }

  /** Creates a DUR101 exception. */
  public static FenceException required(String detail) {
    return new FenceException(Problem.TRANSACTION_REQUIRED, detail);
  }
}
