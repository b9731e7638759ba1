package dev.handofffence.internal.handoff;

import dev.handofffence.internal.jdbc.CallersTransaction;
import java.lang.module.ModuleDescriptor.Version;
import java.sql.Connection;
import java.sql.SQLException;
import org.postgresql.PGConnection;
import org.postgresql.core.BaseConnection;
import org.postgresql.core.TransactionState;
import org.postgresql.jdbc.AutoSave;

/**
 * Validates the caller's connection without a round trip. {@link HandoffEntry} checks the isolation
 * level on the server.
 */
final class TransactionCheck {

  /** In older drivers, autosave breaks savepoints that were set with SQL. */
  private static final Version MIN_AUTOSAVE_DRIVER = Version.parse("42.7.10");

  private TransactionCheck() {}

  /** Throws DUR101 for an unusable transaction and DUR115 for an unknown endpoint. */
  static void check(BorrowedConnection transaction, FenceSettings settings) throws SQLException {
    Connection connection = transaction.connection();
    CallersTransaction.require(connection);
    rejectIf(
        !connection.isWrapperFor(BaseConnection.class),
        "the connection does not unwrap to a pgjdbc connection");
    checkDriver(connection, transaction.driverConnection());
    rejectIf(
        connection.unwrap(BaseConnection.class).getTransactionState() == TransactionState.FAILED,
        "an earlier error has aborted the transaction");
    rejectIf(!transaction.isPinned(), "the Configuration yields another connection each time");
    settings.endpoints().require(connection);
  }

  private static void checkDriver(Connection connection, PGConnection driver) throws SQLException {
    rejectIf(
        driver.getAutosave() != AutoSave.NEVER
            && !supportsAutosave(connection.getMetaData().getDriverVersion()),
        "autosave requires pgjdbc 42.7.10 or later");
  }

  private static boolean supportsAutosave(String driverVersion) {
    try {
      return Version.parse(driverVersion).compareTo(MIN_AUTOSAVE_DRIVER) >= 0;
    } catch (IllegalArgumentException unparsable) {
      return false;
    }
  }

  private static void rejectIf(boolean unusable, String detail) {
    if (unusable) {
      throw CallersTransaction.required(detail);
    }
  }
}
