package dev.handofffence.internal.handoff;

import dev.handofffence.HandoffCleanupException;
import dev.handofffence.internal.sql.SqlFailure;
import java.sql.SQLException;
import java.util.concurrent.CancellationException;
import org.jooq.exception.DataAccessException;
import org.jspecify.annotations.Nullable;

/**
 * Creates the exceptions that the fence throws. Their messages never quote PostgreSQL's error text,
 * which may contain application data. That text is available from the cause.
 */
final class FenceErrors {

  static final String NO_SUCH_SAVEPOINT = "3B001";

  /** The SQLSTATE that {@code durable.stop_handoff} raises when a check fails. */
  static final String CHECK_FAILED = "ZH001";

  private FenceErrors() {}

  static DataAccessException statementFailed(SQLException cause) {
    return SqlFailure.ofAny("A statement of the handoff fence", cause);
  }

  static CancellationException canceled(@Nullable Throwable suppressed) {
    CancellationException e =
        new CancellationException("The handoff was canceled by its token and rolled back");
    if (suppressed != null) {
      e.addSuppressed(suppressed);
    }
    return e;
  }

  /**
   * Reports that the handoff callback committed or rolled back. The message mentions the usual
   * cause, a nested jOOQ transaction.
   */
  static HandoffCleanupException endedByCallback(@Nullable Throwable cause) {
    return new HandoffCleanupException(
        "The callback ended the transaction or one of the fence's savepoints. Do not commit or"
            + " roll back in a callback. Note that dsl.transaction(...) commits unless jOOQ"
            + " began the outer transaction",
        cause);
  }

  /**
   * Wraps a failure of the cleanup statements. They check that a rollback has undone the callback,
   * and raise {@link #CHECK_FAILED} if it has not. That happens if the callback has set a savepoint
   * with the same name as one of the fence's, because the rollback stops there.
   */
  static HandoffCleanupException notRestored(Exception cause) {
    String state = cause instanceof SQLException sql ? String.valueOf(sql.getSQLState()) : "";
    return switch (state) {
      case NO_SUCH_SAVEPOINT -> endedByCallback(cause);
      case CHECK_FAILED ->
          new HandoffCleanupException("The callback replaced a savepoint of the fence", cause);
      case "" -> new HandoffCleanupException("The transaction could not be restored", cause);
      default ->
          new HandoffCleanupException(
              "The transaction could not be restored, SQLSTATE " + state, cause);
    };
  }
}
