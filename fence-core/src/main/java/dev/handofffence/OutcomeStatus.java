package dev.handofffence;

/** The result of {@link WorkQueue#complete}. */
public enum OutcomeStatus {
  /** The outcome finished the job. */
  COMPLETED,
  /**
   * The outcome was stored without finishing the job. Either an attempt is still running, or the
   * outcome is a rejection and another operation of the job may have had an effect.
   */
  RECORDED,
  /** The outcome was already known. */
  DUPLICATE,
  /** The outcome contradicts the job's record. It was stored and reported to operators. */
  CONFLICT,
  /** The job does not exist in this scope or its key has expired. Nothing was stored. */
  NOT_FOUND
}
