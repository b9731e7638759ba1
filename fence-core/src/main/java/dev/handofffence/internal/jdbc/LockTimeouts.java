package dev.handofffence.internal.jdbc;

import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import dev.handofffence.internal.sql.SqlFailure;
import java.util.function.Supplier;
import javax.sql.DataSource;
import org.jooq.exception.DataAccessException;

/** Translates PostgreSQL lock timeouts to {@link Problem#COMMAND_IN_PROGRESS}. */
public final class LockTimeouts {

  /** The SQLSTATE of a lock timeout. */
  public static final String LOCK_NOT_AVAILABLE = "55P03";

  private LockTimeouts() {}

  /** Whether a lock timeout is the cause of an exception. */
  public static boolean caused(Throwable failure) {
    return LOCK_NOT_AVAILABLE.equals(SqlFailure.sqlState(failure));
  }

  /** Runs statements in a new transaction and translates a lock timeout. */
  public static <T> T inTransaction(
      DataSource source, String operation, SqlFunction<T> statements) {
    return translate(() -> OwnTransaction.run(source, operation, statements));
  }

  public static <T> T translate(Supplier<T> transaction) {
    try {
      return transaction.get();
    } catch (DataAccessException e) {
      if (LOCK_NOT_AVAILABLE.equals(e.sqlState())) {
        throw new FenceException(Problem.COMMAND_IN_PROGRESS, null, e);
      }
      throw e;
    }
  }
}
