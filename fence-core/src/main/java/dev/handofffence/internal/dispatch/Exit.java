package dev.handofffence.internal.dispatch;

/**
 * How a claim ended (protocol section 5). This includes the exits that an executor can return and
 * those that the worker determines itself. The lowercase names are used in SQL.
 */
public enum Exit {
  /** The effect happened. */
  SUCCEEDED,
  /** Nothing was sent, and the executor requests a retry. */
  RETRY,
  /** Nothing was sent, and the failure is permanent. */
  NO_EFFECT,
  /** The provider definitively rejected the request. */
  REJECTED,
  /** The provider accepted the request and will report the outcome later. */
  PENDING,
  /**
   * The worker was stopping or had no free slot, so nothing was sent. The job is due again
   * immediately. Does not count as an attempt.
   */
  CLAIM_RELEASED,
  /**
   * The worker could not start the job, for example because an earlier attempt is still running.
   * The job is delayed. Does not count as an attempt.
   */
  POSTPONED,
  /** Nothing was sent, and the executor requests a delay. Does not count as an attempt. */
  SNOOZED,
  /** Like {@link #SNOOZED}, but the provider requested the delay. */
  THROTTLED,
  /** This worker cannot decode the payload or create the executor. Does not count as an attempt. */
  UNAVAILABLE,
  /** It is unknown whether there was an effect. */
  UNKNOWN,
  /** The outcome is ambiguous, and the executor requests reconciliation instead of a retry. */
  RECONCILE,
  /**
   * The lease expired. The outcome is ambiguous if the attempt may have called the provider. A
   * job's first 100 lost leases do not count as attempts.
   */
  LOST,
  /** The deadline or the idempotency window passed while the job was ready. */
  EXPIRED;

  /** Whether the application's event listeners see this exit as a failed attempt. */
  public boolean isFailure() {
    return switch (this) {
      case SUCCEEDED, PENDING, SNOOZED, CLAIM_RELEASED, POSTPONED -> false;
      case RETRY, NO_EFFECT, REJECTED, THROTTLED, UNAVAILABLE, UNKNOWN, RECONCILE, LOST, EXPIRED ->
          true;
    };
  }

  /** Whether the exit is evidence that the provider has applied or may still apply the request. */
  public boolean wasAccepted() {
    return this == SUCCEEDED || this == PENDING;
  }
}
