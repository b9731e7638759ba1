package dev.handofffence.internal.sql;

import java.sql.Connection;
import java.sql.SQLException;

/** The statements that manage one savepoint. They can share a round trip with other statements. */
public record NamedSavepoint(Statement set, Statement release, Statement rollback) {

  /** Code that runs inside a savepoint. */
  @FunctionalInterface
  public interface Action<T> {
    T run() throws SQLException;
  }

  public static NamedSavepoint of(String name) {
    return new NamedSavepoint(
        Statement.ofText("SAVEPOINT " + name),
        Statement.ofText("RELEASE SAVEPOINT " + name),
        Statement.ofText("ROLLBACK TO SAVEPOINT " + name));
  }

  /** Runs an action and rolls back its changes if it throws. Adds two round trips. */
  public <T> T run(Connection transaction, Action<T> action) throws SQLException {
    execute(transaction, set);
    T result;
    try {
      result = action.run();
    } catch (SQLException | RuntimeException | Error failure) {
      undo(transaction, failure);
      throw failure;
    }
    execute(transaction, release);
    return result;
  }

  /**
   * Rolls back to the savepoint after a failure, and releases the savepoint. If that fails too, the
   * new exception is added to {@code failure} as a suppressed exception.
   */
  public void undo(Connection transaction, Throwable failure) {
    try {
      execute(transaction, rollback, release);
    } catch (SQLException | RuntimeException e) {
      failure.addSuppressed(e);
    }
  }

  private static void execute(Connection transaction, Statement... statements) throws SQLException {
    RoundTrip.execute(transaction, Script.of(statements), new Binds());
  }
}
