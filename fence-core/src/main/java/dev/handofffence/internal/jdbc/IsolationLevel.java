package dev.handofffence.internal.jdbc;

import java.sql.Connection;
import java.sql.SQLException;

/**
 * Checks the isolation level of a borrowed connection. At REPEATABLE READ and SERIALIZABLE, a
 * transaction keeps its snapshot while it waits for a lock, and could grant a permit under an epoch
 * that has since been rotated.
 *
 * <p>Other levels are rejected rather than changed, so that pooled connections keep their settings.
 */
final class IsolationLevel {

  private IsolationLevel() {}

  /** Costs one round trip. Call it outside a transaction. */
  static boolean isReadCommitted(Connection connection) throws SQLException {
    return connection.getTransactionIsolation() == Connection.TRANSACTION_READ_COMMITTED;
  }
}
