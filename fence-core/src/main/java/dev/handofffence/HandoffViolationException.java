package dev.handofffence;

import java.io.Serial;
import org.jspecify.annotations.Nullable;

/**
 * Thrown when a handoff callback (your code that runs in the handoff) swallows an SQL error or
 * changes a setting that the fence relies on ({@link Problem#CALLBACK_VIOLATION}). Such settings
 * include the database role and {@code durable.scopes}, which lists the scopes that the transaction
 * can see.
 *
 * <p>The callback's changes are rolled back and no handoff is prepared. The transaction remains
 * usable.
 */
public final class HandoffViolationException extends FenceException {

  @Serial private static final long serialVersionUID = 1L;

  /**
   * Creates the exception.
   *
   * @param detail what went wrong, without application data
   * @param cause the underlying failure, or null
   */
  public HandoffViolationException(String detail, @Nullable Throwable cause) {
    super(Problem.CALLBACK_VIOLATION, detail, cause);
  }
}
