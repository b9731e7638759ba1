package dev.handofffence;

import org.jspecify.annotations.Nullable;

/**
 * Removes sensitive data from exceptions before they are logged, stored or passed to a {@link
 * WorkListener}. This applies to exceptions thrown by executors, completion callbacks, reconcilers
 * and listeners, and to each {@link ExitExplanation}. Implementations must be thread-safe.
 *
 * @see WorkQueue.Builder#errorRedactor
 */
@FunctionalInterface
public interface ErrorRedactor {

  /**
   * Returns the message to show for an exception. Also called for each cause and suppressed
   * exception. If this method throws, the library omits the messages of the exception, its causes
   * and its suppressed exceptions.
   *
   * @param error the original exception
   * @return the message, or null to omit it
   */
  @Nullable String redact(Throwable error);
}
