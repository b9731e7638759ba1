package dev.handofffence.operator;

/** Whether a job's effect has happened, according to all recorded outcomes. */
public enum Effect {
  /** The effect is confirmed, even if the confirmation arrived after the job had failed. */
  YES,
  /** No attempt has had an effect so far. */
  NO,
  /** The job is running, pending or ambiguous, or its outcomes contradict each other. */
  UNKNOWN
}
