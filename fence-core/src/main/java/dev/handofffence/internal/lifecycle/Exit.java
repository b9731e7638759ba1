package dev.handofffence.internal.lifecycle;

import org.jspecify.annotations.Nullable;

/**
 * How a claim ended (protocol section 5). This includes the exits that an executor can return and
 * those that the library determines itself.
 */
public enum Exit {
  /** The effect happened. */
  SUCCEEDED(Report.APPLIED, Retry.NEVER),
  /** Nothing was sent, and the executor requests a retry. */
  RETRY_BEFORE_EFFECT(Report.NOT_SENT, Retry.AFTER_FAILURE),
  /** Nothing was sent, and the failure is permanent. */
  FAILED_WITHOUT_EFFECT(Report.NOT_SENT, Retry.NEVER),
  /** The provider definitively rejected the request. */
  REJECTED(Report.REJECTED, Retry.NEVER),
  /** The provider accepted the request and will report the outcome later. */
  PENDING(Report.ACCEPTED, Retry.NEVER),
  /** The worker did not start the job, for example because it was stopping. It is due again. */
  REQUEUED(Report.NOT_SENT, Retry.WITHOUT_USING_AN_ATTEMPT),
  /**
   * The worker could not start the job, for example because an earlier attempt is still running.
   * The job is delayed.
   */
  POSTPONED(Report.NOT_SENT, Retry.WITHOUT_USING_AN_ATTEMPT),
  /** Nothing was sent, and the executor requests a delay. */
  SNOOZED(Report.NOT_SENT, Retry.WITHOUT_USING_AN_ATTEMPT),
  /** Like {@link #SNOOZED}, but the provider requested the delay. */
  THROTTLED(Report.NOT_SENT, Retry.WITHOUT_USING_AN_ATTEMPT),
  /** This worker cannot get the job's payload, account or executor, or cannot bind its scope. */
  UNAVAILABLE(Report.NOT_SENT, Retry.WITHOUT_USING_AN_ATTEMPT),
  /**
   * The worker stalled before its call, and then did not send, because the contract's limit on the
   * time between handoff and send had passed, or the store no longer allowed it. The job is retried
   * as after a lost lease.
   */
  SEND_EXPIRED(Report.NOT_SENT, Retry.AFTER_LOSS),
  /**
   * Like {@link #LEASE_LOST}, but the lease ended during the handoff, and the worker knows that
   * nothing was sent.
   */
  HANDOFF_EXPIRED(Report.NOT_SENT, Retry.AFTER_LOSS),
  /** The executor reports that it is unknown whether there was an effect. */
  AMBIGUOUS(Report.UNANSWERED, Retry.AFTER_FAILURE),
  /** Like {@link #AMBIGUOUS}, but the executor requests reconciliation instead of a retry. */
  RECONCILE(Report.UNANSWERED, Retry.NEVER),
  /** The executor threw an exception. */
  THREW(null, Retry.AFTER_FAILURE),
  /** The lease expired, or the scope was disabled while the attempt was running. */
  LEASE_LOST(null, Retry.AFTER_LOSS);

  /** What an exit says about the request. */
  enum Report {
    NOT_SENT,
    UNANSWERED,
    ACCEPTED,
    APPLIED,
    REJECTED
  }

  /** Whether and when an exit leads to another attempt. */
  enum Retry {
    AFTER_FAILURE,
    /**
     * After a lost lease or an expired send. This is like a failure, except that a job's first 100
     * of these do not count as attempts.
     */
    AFTER_LOSS,
    WITHOUT_USING_AN_ATTEMPT,
    NEVER
  }

  /** What the exit says about the request; null if only the handoff record can tell. */
  final @Nullable Report report;

  final Retry retry;

  Exit(@Nullable Report report, Retry retry) {
    this.report = report;
    this.retry = retry;
  }

  /** Whether the application's event listeners see this exit as a failed attempt. */
  public boolean isFailure() {
    return switch (this) {
      case SUCCEEDED, PENDING, SNOOZED, REQUEUED, POSTPONED -> false;
      case RETRY_BEFORE_EFFECT,
          FAILED_WITHOUT_EFFECT,
          REJECTED,
          THROTTLED,
          UNAVAILABLE,
          AMBIGUOUS,
          RECONCILE,
          THREW ->
          true;
      case SEND_EXPIRED, HANDOFF_EXPIRED, LEASE_LOST -> true;
    };
  }

  /** Whether the job may run again after this exit, without a command or a lookup. */
  public boolean allowsRetry() {
    return retry != Retry.NEVER;
  }

  /** Whether the attempt may have created an operation that the provider has not rejected. */
  public boolean mayHaveEffect() {
    return report != Report.NOT_SENT && report != Report.REJECTED;
  }
}
