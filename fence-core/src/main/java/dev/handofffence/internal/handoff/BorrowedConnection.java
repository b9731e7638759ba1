package dev.handofffence.internal.handoff;

import dev.handofffence.internal.jdbc.CallersTransaction;
import dev.handofffence.internal.sql.SqlSession;
import java.sql.Connection;
import java.sql.SQLException;
import org.jooq.Configuration;
import org.jspecify.annotations.Nullable;
import org.postgresql.PGConnection;
import org.postgresql.core.BaseConnection;
import org.postgresql.core.TransactionState;

/**
 * The caller's connection for the time of one call. A connection of a Configuration is given back
 * to it; nothing is ever closed here.
 */
final class BorrowedConnection implements AutoCloseable {

  private final @Nullable Configuration configuration;
  private final Connection connection;
  private final SqlSession session;

  private BorrowedConnection(@Nullable Configuration configuration, Connection connection) {
    this.configuration = configuration;
    this.connection = connection;
    this.session =
        configuration == null
            ? SqlSession.of(connection)
            : SqlSession.of(connection, configuration);
  }

  static BorrowedConnection of(Connection connection) {
    return new BorrowedConnection(null, connection);
  }

  /**
   * Borrows the connection.
   *
   * @throws dev.handofffence.FenceException DUR101 when there is none
   */
  static BorrowedConnection of(Configuration configuration) {
    Connection acquired = configuration.connectionProvider().acquire();
    if (acquired == null) {
      throw CallersTransaction.required("the Configuration has no connection");
    }
    return new BorrowedConnection(configuration, acquired);
  }

  SqlSession session() {
    return session;
  }

  Connection connection() {
    return connection;
  }

  /** The driver's connection, below all proxies of pools and frameworks. */
  PGConnection driverConnection() throws SQLException {
    return connection.unwrap(PGConnection.class);
  }

  /** Whether the server has no open transaction here, as the driver knows without asking. */
  boolean isIdle() {
    try {
      return connection.unwrap(BaseConnection.class).getTransactionState() == TransactionState.IDLE;
    } catch (SQLException e) {
      return false; // the connection is lost
    }
  }

  /**
   * Whether the caller's Configuration yields this connection, also to the callback. A pool's data
   * source yields another one each time, whose writes would escape the fence.
   */
  boolean isTheOnlyOne() throws SQLException {
    if (configuration == null) {
      return true;
    }
    Connection again = configuration.connectionProvider().acquire();
    if (again == null) {
      return false;
    }
    try {
      return again == connection || again.unwrap(PGConnection.class) == driverConnection();
    } finally {
      configuration.connectionProvider().release(again);
    }
  }

  @Override
  public void close() {
    if (configuration != null) {
      configuration.connectionProvider().release(connection);
    }
  }
}
