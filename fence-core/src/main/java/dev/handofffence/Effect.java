package dev.handofffence;

/**
 * Whether a job's effect has happened, according to everything that is known (protocol section 5).
 */
public enum Effect {
  /** The effect is confirmed, even if the confirmation arrived after the job had failed. */
  YES,
  /** No attempt has had an effect so far, or the provider has reversed the effect. */
  NO,
  /**
   * The effect may have happened, because the job is running, pending or ambiguous. This value also
   * applies if the job's outcomes contradict each other, or if a failover or restore may have lost
   * the record of an attempt.
   */
  UNKNOWN
}
