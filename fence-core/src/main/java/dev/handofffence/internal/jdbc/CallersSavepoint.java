package dev.handofffence.internal.jdbc;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Savepoint;

/** A savepoint in the caller's transaction, so that several steps are done or none. */
public final class CallersSavepoint {

  private CallersSavepoint() {}

  /** Runs the steps; what they did is taken back when they throw. */
  public static <T> T run(Connection transaction, SqlFunction<T> steps) throws SQLException {
    Savepoint savepoint = transaction.setSavepoint();
    T result;
    try {
      result = steps.apply(transaction);
    } catch (SQLException | RuntimeException | Error failure) {
      undo(transaction, savepoint, failure);
      throw failure;
    }
    transaction.releaseSavepoint(savepoint);
    return result;
  }

  private static void undo(Connection transaction, Savepoint savepoint, Throwable failure) {
    try {
      transaction.rollback(savepoint);
    } catch (SQLException e) {
      failure.addSuppressed(e);
    }
  }
}
