package dev.handofffence.internal.jdbc;

import dev.handofffence.internal.sql.Replication;
import java.sql.Connection;
import java.sql.SQLException;
import javax.sql.DataSource;

/**
 * Runs a transaction that the library, rather than the application, begins and commits. The
 * transaction can span several round trips.
 */
public final class OwnTransaction {

  private OwnTransaction() {}

  /**
   * Runs statements and commits, or rolls back if they throw. Failures are translated as in {@link
   * AutocommitConnection#with}.
   */
  public static <T> T run(DataSource source, String operation, SqlFunction<T> statements) {
    return AutocommitConnection.with(source, operation, connection -> run(connection, statements));
  }

  /** Runs a transaction on an autocommit connection, without checking its isolation level. */
  public static <T> T run(Connection connection, SqlFunction<T> statements) throws SQLException {
    connection.setAutoCommit(false);
    try {
      T result = statements.apply(connection);
      // If the wait for a synchronous standby is canceled, PostgreSQL reports the commit as a
      // success with a warning, although a failover could lose it. That warning must fail the call.
      connection.clearWarnings();
      connection.commit();
      Replication.requireConfirmed(connection.getWarnings());
      connection.setAutoCommit(true);
      return result;
    } catch (SQLException | RuntimeException | Error failure) {
      rollBack(connection, failure);
      throw failure;
    }
  }

  /** Runs statements and always rolls them back. */
  public static <T> T dryRun(DataSource source, String operation, SqlFunction<T> statements) {
    return run(
        source,
        operation,
        connection -> {
          T result = statements.apply(connection);
          connection.rollback();
          return result;
        });
  }

  private static void rollBack(Connection connection, Throwable failure) {
    try {
      connection.rollback();
      connection.setAutoCommit(true);
    } catch (SQLException e) {
      failure.addSuppressed(e);
    }
  }
}
