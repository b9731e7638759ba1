package dev.handofffence;

/** The state of a job (protocol section 2). */
public enum WorkState {
  /** Waiting for the first attempt or a retry. */
  READY,
  /** Claimed by a worker, which holds a lease and may cause one effect. */
  LEASED,
  /** Accepted by the provider and waiting for {@link WorkQueue#reportOutcome}. Holds no lease. */
  PENDING,
  /** Waiting for a reconciler or an operator. */
  SUSPENDED,
  /** The effect occurred. A later reversal changes {@link Work#effect}, but not this state. */
  SUCCEEDED,
  /** Failed without an effect. */
  FAILED,
  /** Canceled without an effect. */
  CANCELED;

  /**
   * Returns whether the job has finished. Workers do not run a finished job again, but an operator
   * can retry a failed or canceled job, which makes it {@code READY}.
   *
   * @return true for {@code SUCCEEDED}, {@code FAILED} and {@code CANCELED}
   */
  public boolean isTerminal() {
    return this == SUCCEEDED || this == FAILED || this == CANCELED;
  }
}
