package dev.handofffence.internal.sql;

import java.sql.SQLException;
import java.sql.SQLWarning;
import org.jspecify.annotations.Nullable;
import org.postgresql.util.PSQLWarning;

/**
 * Detects a commit whose wait for a synchronous standby was canceled (protocol section 3).
 * PostgreSQL reports such a commit as a success with a warning, although a failover could lose the
 * transaction.
 */
public final class Replication {
  /**
   * The SQLSTATE transaction_resolution_unknown. Callers treat it like a connection that was lost
   * during the commit.
   */
  static final String COMMIT_UNKNOWN = "08007";

  /**
   * The function in PostgreSQL's source code that raises the warning. Nothing else identifies the
   * warning, because its SQLSTATE is generic and its text is localized.
   */
  private static final String WAIT_ROUTINE = "SyncRepWaitForLSN";

  private Replication() {}

  /** Throws SQLSTATE 08007 if the warnings of a commit report a canceled wait. */
  public static void requireConfirmed(@Nullable SQLWarning warnings) throws SQLException {
    for (SQLWarning warning = warnings; warning != null; warning = warning.getNextWarning()) {
      if (warning instanceof PSQLWarning server
          && WAIT_ROUTINE.equals(server.getServerErrorMessage().getRoutine())) {
        throw new SQLException(
            "The synchronous standby did not confirm the commit", COMMIT_UNKNOWN, warning);
      }
    }
  }
}
