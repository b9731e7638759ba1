package dev.handofffence.internal.dispatch;

/**
 * What an operator, a reconciler or the application decided about a job that is not running
 * (protocol section 7). {@link TransitionSql} derives the job's next state from the decision.
 */
public enum Decision {
  /** The job must not be attempted again. */
  CANCELED,
  /** The ambiguous effect happened. */
  APPLIED,
  /** The ambiguous effect did not happen and can no longer happen. */
  NOT_APPLIED,
  /** The provider definitively rejected every operation that may have had an effect. */
  FAILED,
  /** The provider accepted an operation and will report its outcome later. */
  ACCEPTED,
  /** The job gets a new retry budget and at least one more attempt. */
  RETRIED,
  /** The job gets a new start time. */
  RESCHEDULED,
  /** The cause of the job's suspension has been removed. */
  RELEASED
}
