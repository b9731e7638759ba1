package dev.handofffence.internal.handoff;

import dev.handofffence.FenceException;
import dev.handofffence.internal.jdbc.CallersTransaction;
import java.lang.module.ModuleDescriptor.Version;
import java.sql.Connection;
import java.sql.SQLException;
import org.postgresql.PGConnection;
import org.postgresql.core.BaseConnection;
import org.postgresql.core.TransactionState;
import org.postgresql.jdbc.AutoSave;

/**
 * Checks, without a statement, that a connection has a transaction in which the fence can work. The
 * isolation is the server's to know; the entry reads it.
 */
final class TransactionCheck {

  /** Its autosave no longer breaks savepoints that are set by SQL. */
  private static final Version MIN_AUTOSAVE_DRIVER = Version.parse("42.7.10");

  private TransactionCheck() {}

  /**
   * Refuses what cannot work.
   *
   * @throws FenceException DUR101 or DUR115
   */
  static void check(BorrowedConnection transaction, FenceSettings settings) throws SQLException {
    Connection connection = transaction.connection();
    CallersTransaction.require(connection);
    refuse(
        !connection.isWrapperFor(BaseConnection.class), "the connection is not the driver's own");
    checkDriver(connection, transaction.driverConnection());
    refuse(
        connection.unwrap(BaseConnection.class).getTransactionState() == TransactionState.FAILED,
        "an earlier error has aborted the transaction");
    refuse(!transaction.isTheOnlyOne(), "the Configuration yields another connection each time");
    settings.endpoints().require(connection);
  }

  private static void checkDriver(Connection connection, PGConnection driver) throws SQLException {
    refuse(
        driver.getAutosave() != AutoSave.NEVER
            && !supportsAutosave(connection.getMetaData().getDriverVersion()),
        "autosave is on, with which drivers before 42.7.10 break savepoints");
  }

  private static boolean supportsAutosave(String driverVersion) {
    try {
      return Version.parse(driverVersion).compareTo(MIN_AUTOSAVE_DRIVER) >= 0;
    } catch (IllegalArgumentException unparsable) {
      return false;
    }
  }

  private static void refuse(boolean unusable, String observed) {
    if (unusable) {
      throw CallersTransaction.required(observed);
    }
  }
}
