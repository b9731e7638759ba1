package dev.handofffence;

/** The result of {@link WorkQueue#complete}. */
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
  /** The outcome contradicts the job's record. It was stored and reported to operators. */
  CONFLICT,
  /**
   * The job does not exist in this scope, or retention has already deleted its key. Nothing was
   * stored.
   */
  NOT_FOUND
}
