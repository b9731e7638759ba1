package dev.handofffence.store;

import dev.handofffence.Provisional;

/**
 * The result of one call to {@link WorkStore#purge}.
 *
 * <p>Immutable, and compared by value.
 */
public interface RetentionResult {
  /** {@return the number of jobs and keys that were considered for removal} */
  @Provisional
  long examined();

  /** {@return the number of jobs whose payload, result and history were removed} */
  long removedWork();

  /** {@return the number of job keys removed} */
  long removedKeys();

  /** {@return the number of operator command records removed} */
  @Provisional
  long removedCommands();

  /** {@return the number of inactive workers whose records were removed} */
  @Provisional
  long removedWorkers();

  /** {@return false if the purge stopped early and should be called again} */
  boolean isComplete();
}
