package dev.handofffence;

import java.io.Serial;
import org.jspecify.annotations.Nullable;

/**
 * Thrown when the fence cannot restore the transaction to a known state ({@link
 * Problem#TRANSACTION_STATE_UNKNOWN}). Either the handoff callback (your code that runs in the
 * handoff) ended the transaction, or the fence's own cleanup failed.
 *
 * <p>The callback's writes may or may not have been rolled back. Roll back, close the connection
 * and do not call the provider.
 */
public final class HandoffCleanupException extends FenceException {

  @Serial private static final long serialVersionUID = 1L;

  /**
   * Creates the exception.
   *
   * @param detail what went wrong, without application data
   * @param cause the underlying failure, or null
   */
  public HandoffCleanupException(String detail, @Nullable Throwable cause) {
    super(Problem.TRANSACTION_STATE_UNKNOWN, detail, cause);
  }
}
