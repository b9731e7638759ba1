package dev.handofffence.internal.lifecycle;

import dev.handofffence.internal.ledger.Fact;
import org.jspecify.annotations.Nullable;

/**
 * How a claim ended (protocol section 5). This includes the exits that an executor can return and
 * those that the library determines itself.
 */
public enum Exit {
  /** The effect happened. */
  SUCCEEDED(Fact.Kind.APPLIED, Retry.NEVER),
  /** Nothing was sent, and the executor requests a retry. */
  RETRY_BEFORE_EFFECT(Fact.Kind.NOT_SENT, Retry.AFTER_FAILURE),
  /** Nothing was sent, and the failure is permanent. */
  FAILED_WITHOUT_EFFECT(Fact.Kind.NOT_SENT, Retry.NEVER),
  /** The provider definitively rejected the request. */
  REJECTED(Fact.Kind.REJECTED, Retry.NEVER),
  /** The provider accepted the request and will report the outcome later. */
  PENDING(Fact.Kind.ACCEPTED, Retry.NEVER),
  /** The worker did not start the job, for example because it was stopping. It is due again. */
  REQUEUED(Fact.Kind.NOT_SENT, Retry.WITHOUT_USING_AN_ATTEMPT),
  /**
   * The worker could not start the job, for example because an earlier attempt is still running.
   * The job is delayed.
   */
  POSTPONED(Fact.Kind.NOT_SENT, Retry.WITHOUT_USING_AN_ATTEMPT),
  /** Nothing was sent, and the executor requests a delay. */
  SNOOZED(Fact.Kind.NOT_SENT, Retry.WITHOUT_USING_AN_ATTEMPT),
  /** Like {@link #SNOOZED}, but the provider requested the delay. */
  THROTTLED(Fact.Kind.NOT_SENT, Retry.WITHOUT_USING_AN_ATTEMPT),
  /** This worker cannot get the job's payload, account or executor, or cannot bind its scope. */
  UNAVAILABLE(Fact.Kind.NOT_SENT, Retry.WITHOUT_USING_AN_ATTEMPT),
  /**
   * The worker stalled before its call, and then did not send, because the contract's limit on the
   * time between handoff and send had passed, or the store no longer allowed it. The job is retried
   * as after a lost lease.
   */
  SEND_EXPIRED(Fact.Kind.NOT_SENT, Retry.AFTER_LOSS),
  /**
   * Like {@link #LEASE_LOST}, but the lease ended during the handoff, and the worker knows that
   * nothing was sent.
   */
  HANDOFF_EXPIRED(Fact.Kind.NOT_SENT, Retry.AFTER_LOSS),
  /** The executor reports that it is unknown whether there was an effect. */
  AMBIGUOUS(Fact.Kind.AMBIGUOUS, Retry.AFTER_FAILURE),
  /** Like {@link #AMBIGUOUS}, but the executor requests reconciliation instead of a retry. */
  RECONCILE(Fact.Kind.AMBIGUOUS, Retry.NEVER),
  /** The executor threw an exception. */
  THREW(null, Retry.AFTER_FAILURE),
  /** The lease expired, or the scope was disabled while the attempt was running. */
  LEASE_LOST(null, Retry.AFTER_LOSS);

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
  final Fact.@Nullable Kind report;

  final Retry retry;

  Exit(Fact.@Nullable Kind report, Retry retry) {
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
    return report != Fact.Kind.NOT_SENT && report != Fact.Kind.REJECTED;
  }
}
