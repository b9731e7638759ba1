package dev.handofffence.internal.operator;

import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import java.util.function.Supplier;
import org.jooq.exception.DataAccessException;

/** Translates lock timeouts to DUR118. */
public final class LockTimeouts {

  static final String LOCK_NOT_AVAILABLE = "55P03";

  private LockTimeouts() {}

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
