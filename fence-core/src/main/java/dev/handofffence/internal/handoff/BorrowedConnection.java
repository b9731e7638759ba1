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
 * The caller's connection for the duration of one fence call. It is never closed; one acquired from
 * a {@link Configuration} is released to its provider.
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

  /** Acquires the connection, or throws DUR101 if the configuration has none. */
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

  /** Unwraps pool and framework proxies. */
  PGConnection driverConnection() throws SQLException {
    return connection.unwrap(PGConnection.class);
  }

  /** Returns whether no transaction is open, using the driver's cached state. */
  boolean isIdle() {
    try {
      return connection.unwrap(BaseConnection.class).getTransactionState() == TransactionState.IDLE;
    } catch (SQLException e) {
      return false; // the connection is lost
    }
  }

  /**
   * Returns whether the configuration always provides this connection. A plain pool provides a
   * different one each time, so the callback's writes would bypass the fence.
   */
  boolean isPinned() throws SQLException {
    return configuration == null || CallersTransaction.isPinned(configuration, connection);
  }

  @Override
  public void close() {
    if (configuration != null) {
      configuration.connectionProvider().release(connection);
    }
  }
}
