package dev.handofffence.operator;

/** Whether a job's effect has happened, according to all recorded outcomes. */
public enum Effect {
  /** The effect is confirmed, even if the confirmation arrived after the job had failed. */
  YES,
  /** No attempt has had an effect so far. */
  NO,
  /**
   * The job is running, pending or ambiguous, its outcomes contradict each other, or a failover or
   * restore may have lost an attempt.
   */
  UNKNOWN
}
