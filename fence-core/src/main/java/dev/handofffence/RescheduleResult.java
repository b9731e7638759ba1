package dev.handofffence;

/** The result of {@link WorkQueue#reschedule}. Only {@link #RESCHEDULED} changes the job. */
public enum RescheduleResult {
  /** The job was rescheduled. No attempt starts before the new time. */
  RESCHEDULED,
  /**
   * An attempt has started, or the job is waiting for an operator or for the provider's outcome.
   */
  NOT_READY,
  /** The job has succeeded, failed or been canceled. */
  FINISHED,
  /** The new time is at or after the job's deadline, or is outside the job's idempotency window. */
  TOO_LATE,
  /** The scope has no job with this contract and key. */
  NOT_FOUND
}
