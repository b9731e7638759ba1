package dev.handofffence;

/**
 * The result of {@link WorkQueue#complete}, with which the application reports an outcome that it
 * received from the provider.
 */
public enum OutcomeStatus {
  /** The outcome finished the job. */
  COMPLETED,
  /**
   * The outcome was stored without finishing the job. This happens while an attempt is still
   * running. It also happens if the provider rejected one operation, but another operation for the
   * same job may have had an effect.
   */
  RECORDED,
  /** The outcome was already known. */
  DUPLICATE,
  /**
   * The outcome contradicts what is recorded for the job. The outcome was stored and reported to
   * operators.
   */
  CONFLICT,
  /**
   * The job does not exist in this scope, or retention has already deleted its key. Nothing was
   * stored.
   */
  NOT_FOUND
}
