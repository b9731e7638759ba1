package dev.handofffence.internal.handoff;

import dev.handofffence.HandoffCleanupException;
import dev.handofffence.internal.sql.SqlFailure;
import java.sql.SQLException;
import java.util.concurrent.CancellationException;
import org.jooq.exception.DataAccessException;
import org.jspecify.annotations.Nullable;

/** Creates the fence's exceptions. Server messages appear only in their causes. */
final class FenceErrors {

  private static final String NO_SUCH_SAVEPOINT = "3B001";
  private static final String DIVISION_BY_ZERO = "22012";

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

  /** The usual cause is a nested jOOQ transaction that commits, so the message mentions it. */
  static HandoffCleanupException endedByCallback(@Nullable Throwable cause) {
    return unknownState(
        "The callback ended the transaction or one of the fence's savepoints. Do not commit or"
            + " roll back in a callback. Note that dsl.transaction(...) commits unless jOOQ"
            + " began the outer transaction",
        cause);
  }

  /** Wraps a failure of the cleanup statements. */
  static HandoffCleanupException notRestored(Exception cause) {
    String state = cause instanceof SQLException sql ? String.valueOf(sql.getSQLState()) : "";
    return switch (state) {
      case NO_SUCH_SAVEPOINT -> endedByCallback(cause);
      case DIVISION_BY_ZERO ->
          unknownState("The callback replaced a savepoint of the fence", cause);
      case "" -> unknownState("The transaction could not be restored", cause);
      default -> unknownState("The transaction could not be restored, SQLSTATE " + state, cause);
    };
  }

  static HandoffCleanupException unknownState(String detail, @Nullable Throwable cause) {
    return new HandoffCleanupException(detail, cause);
  }
}
