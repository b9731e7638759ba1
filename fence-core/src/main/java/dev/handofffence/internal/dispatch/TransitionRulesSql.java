package dev.handofffence.internal.dispatch;

import static dev.handofffence.generated.Tables.CONTRACT;
import static dev.handofffence.generated.Tables.DISPATCH;
import static dev.handofffence.generated.Tables.WORK;
import static dev.handofffence.internal.dispatch.TransitionSql.AMBIGUOUS;
import static dev.handofffence.internal.dispatch.TransitionSql.ATTEMPTS_USED;
import static dev.handofffence.internal.dispatch.TransitionSql.CANCELED;
import static dev.handofffence.internal.dispatch.TransitionSql.DISABLED;
import static dev.handofffence.internal.dispatch.TransitionSql.FAILED;
import static dev.handofffence.internal.dispatch.TransitionSql.NEXT;
import static dev.handofffence.internal.dispatch.TransitionSql.NOW;
import static dev.handofffence.internal.dispatch.TransitionSql.OUTCOME_UNKNOWN;
import static dev.handofffence.internal.dispatch.TransitionSql.READY;
import static dev.handofffence.internal.dispatch.TransitionSql.RETRY_AT;
import static dev.handofffence.internal.dispatch.TransitionSql.SUCCEEDED;
import static org.jooq.impl.DSL.condition;
import static org.jooq.impl.DSL.field;
import static org.jooq.impl.DSL.greatest;
import static org.jooq.impl.DSL.inline;
import static org.jooq.impl.DSL.least;
import static org.jooq.impl.DSL.when;

import dev.handofffence.generated.enums.DispatchState;
import dev.handofffence.generated.enums.PermitState;
import dev.handofffence.generated.enums.ProviderSafety;
import dev.handofffence.generated.enums.SuspendReason;
import dev.handofffence.internal.sql.SessionSettings;
import dev.handofffence.internal.sql.Times;
import java.time.Duration;
import java.time.Instant;
import org.jooq.Condition;
import org.jooq.Field;
import org.jooq.impl.DSL;
import org.jooq.impl.SQLDataType;

/**
 * The rules that determine a job's next state after an {@link Exit} or a {@link Decision} (protocol
 * sections 5 and 7). Each method returns an SQL expression over the job's row as it was before the
 * transition. {@link TransitionSql} evaluates the expressions and writes the results. Start reading
 * at {@link #next}.
 */
final class TransitionRulesSql {

  /**
   * The code of a lost lease whose attempt has certainly sent nothing; see {@link
   * HandoffRecordSql#provesNoEffect}.
   */
  static final String LOST_BEFORE_HANDOFF = "lease_expired_before_handoff";

  /** Once a job has lost this many leases, each further lost lease counts as an attempt. */
  private static final short MAX_UNCOUNTED_LOST_LEASES = 100;

  /** A job is suspended after this many consecutive {@link Exit#UNAVAILABLE} exits. */
  private static final int MAX_DECODE_FAILURES = 10;

  private static final double MAX_DECODE_BACKOFF_SECONDS = 60;
  private static final double POSTPONE_SECONDS = 5;

  /**
   * Caps the exponent of the backoff to prevent an overflow. The cap never shortens a delay: even
   * an initial delay of 1 ms, doubled 40 times, exceeds the longest allowed delay of 366 days.
   */
  private static final int MAX_EXPONENT = 40;

  private TransitionRulesSql() {}

  /** Returns the job's next state or suspension reason. The first matching {@code when} applies. */
  static Field<String> next(TransitionRowSql job) {
    Condition canceled = job.get(DISPATCH.CANCEL_REQUESTED_AT).isNotNull();
    Condition ambiguous = job.is(AMBIGUOUS);
    Condition needsReconciliation =
        job.hasSafety(ProviderSafety.reconcile_before_retry)
            .or(TimeLimitsSql.retryMissesWindow(job));
    Condition needsOperator = job.hasSafety(ProviderSafety.manual_resolution);
    Condition applied =
        job.causedBy(Exit.SUCCEEDED, Decision.APPLIED).or(job.is(DISPATCH.CONFIRMED));
    Condition notApplied = job.causedBy(Decision.NOT_APPLIED);
    Condition causeForbidsRetry =
        job.causedBy(
            Exit.NO_EFFECT, Exit.REJECTED, Exit.RECONCILE, Decision.CANCELED, Decision.FAILED);
    Condition unsafeToRetry =
        ambiguous.and(needsReconciliation.or(needsOperator)).or(notApplied.and(needsOperator));
    Condition retry =
        withinRetryLimits(job).andNot(canceled.or(causeForbidsRetry).or(unsafeToRetry));

    return when(applied, inline(SUCCEEDED))
        .when(becomesPending(job), suspend(SuspendReason.awaiting_outcome))
        .when(job.causedBy(Decision.FAILED).andNot(canceled), inline(FAILED))
        .when(job.is(DISABLED).andNot(canceled), suspend(SuspendReason.scope_disabled))
        .when(
            reachesDecodeFailureLimit(job).andNot(canceled),
            suspend(SuspendReason.contract_unavailable))
        .when(retry, inline(READY))
        .when(ambiguous.and(needsReconciliation), suspend(SuspendReason.reconciliation_required))
        .when(ambiguous.and(needsOperator), suspend(SuspendReason.manual_resolution))
        .when(job.causedBy(Exit.RECONCILE), suspend(SuspendReason.reconciliation_required))
        .when(ambiguous, suspend(SuspendReason.ambiguous_outcome))
        .when(canceled, inline(CANCELED))
        .when(notApplied.and(needsOperator), suspend(SuspendReason.manual_resolution))
        .otherwise(inline(FAILED));
  }

  private static Field<String> suspend(SuspendReason reason) {
    return inline(reason.getLiteral());
  }

  private static Condition reachesDecodeFailureLimit(TransitionRowSql job) {
    return job.causedBy(Exit.UNAVAILABLE)
        .and(job.get(DISPATCH.DECODE_FAILURE_COUNT).ge(inline((short) (MAX_DECODE_FAILURES - 1))));
  }

  /**
   * Matches if an attempt remains and the retry time is within both the retry budget and the
   * deadline. After the last entry of a retry schedule, the retry time is null, so the condition
   * does not match.
   */
  private static Condition withinRetryLimits(TransitionRowSql job) {
    Field<Instant> deadline = job.get(DISPATCH.DEADLINE_AT);
    return job.get(ATTEMPTS_USED)
        .lt(job.get(CONTRACT.MAX_ATTEMPTS))
        .andNot(TimeLimitsSql.budgetExhausted(job))
        .and(condition("({0} < coalesce({1}, 'infinity'))", job.get(RETRY_AT), deadline));
  }

  /** Matches if an attempt has just ended and it is unknown whether that attempt had an effect. */
  static Condition outcomeUnknown(TransitionRowSql job) {
    Condition noEffect = job.causedBy(Exit.RETRY, Exit.NO_EFFECT, Exit.REJECTED).or(deferred(job));
    return job.was(DispatchState.leased)
        .andNot(
            job.causedBy(Exit.LOST)
                .and(job.get(TransitionSql.CODE).eq(inline(LOST_BEFORE_HANDOFF))))
        .andNot(noEffect.or(job.causedBy(Exit.SUCCEEDED)));
  }

  /**
   * Matches if the job is ambiguous after the transition. An ambiguous job stays so until evidence
   * rules out an effect.
   */
  static Condition ambiguous(TransitionRowSql job) {
    return rulesOutAnyEffect(job).not().and(job.is(DISPATCH.AMBIGUOUS).or(job.is(OUTCOME_UNKNOWN)));
  }

  /**
   * Matches if the exit or decision proves that none of the job's attempts had an effect. For a
   * keyed job, a rejection proves this, because all attempts sent the same provider key.
   */
  static Condition rulesOutAnyEffect(TransitionRowSql job) {
    return job.causedBy(Decision.NOT_APPLIED, Decision.FAILED)
        .or(job.causedBy(Exit.REJECTED).and(job.hasSafety(ProviderSafety.provider_keyed)));
  }

  static Condition becomesPending(TransitionRowSql job) {
    return job.causedBy(Exit.PENDING, Decision.ACCEPTED);
  }

  /**
   * Returns the number of attempts that count toward {@code maxAttempts}. Every claim increments
   * that number, so it is decremented here if the claim does not count. If an operator retries a
   * job that has no attempts left, the number is lowered to allow one more.
   */
  static Field<Integer> attemptsUsed(TransitionRowSql job, Field<Integer> maxAttempts) {
    Field<Integer> attempt = job.get(DISPATCH.ATTEMPT);
    return when(
            deferred(job).or(uncountedLostLease(job)).or(failedProbe(job)),
            attempt.minus(inline(1)))
        .when(job.causedBy(Decision.RETRIED), least(attempt, maxAttempts.minus(inline(1))))
        .otherwise(attempt);
  }

  /**
   * Matches the exits that only defer the job: they have no effect and do not count as attempts.
   */
  private static Condition deferred(TransitionRowSql job) {
    return job.causedBy(
        Exit.CLAIM_RELEASED, Exit.POSTPONED, Exit.SNOOZED, Exit.THROTTLED, Exit.UNAVAILABLE);
  }

  private static Condition failedProbe(TransitionRowSql job) {
    return job.causedBy(Exit.RETRY, Exit.UNKNOWN).and(job.is(DISPATCH.PROBE));
  }

  private static Condition uncountedLostLease(TransitionRowSql job) {
    return job.causedBy(Exit.LOST)
        .and(job.get(DISPATCH.LOST_LEASE_COUNT).lt(inline(MAX_UNCOUNTED_LOST_LEASES)));
  }

  /** The time of the next attempt if the job is retried. */
  static Field<Instant> retryAt(TransitionRowSql job) {
    Field<Instant> now = job.get(NOW);
    Condition attemptFailed = job.causedBy(Exit.RETRY, Exit.UNKNOWN);
    return when(
            attemptFailed.and(job.get(CONTRACT.ATTEMPT_OFFSETS).isNotNull()), nextScheduled(job))
        .when(attemptFailed.or(job.causedBy(Exit.LOST)), Times.plusSeconds(now, backoff(job)))
        .when(job.causedBy(Exit.POSTPONED), Times.plusSeconds(now, inline(POSTPONE_SECONDS)))
        .when(job.causedBy(Exit.UNAVAILABLE), Times.plusSeconds(now, decodeBackoff(job)))
        .otherwise(greatest(now, job.get(DISPATCH.NOT_BEFORE)));
  }

  /**
   * Returns the time of the next entry in the contract's retry schedule, or null if there is none.
   * Entries in the past are skipped.
   */
  private static Field<Instant> nextScheduled(TransitionRowSql job) {
    return field(
        "(select min({0} + make_interval(secs => slot.micros / 1e6)) from unnest({1}) with"
            + " ordinality as slot (micros, number) where slot.number > {2} and {0} +"
            + " make_interval(secs => slot.micros / 1e6) > {3})",
        SQLDataType.INSTANT,
        job.get(WORK.ENQUEUED_AT),
        job.get(CONTRACT.ATTEMPT_OFFSETS),
        job.get(ATTEMPTS_USED),
        job.get(NOW));
  }

  /** Returns the retry delay in seconds: an exponential backoff, shortened by random jitter. */
  private static Field<Double> backoff(TransitionRowSql job) {
    Field<Double> jitter =
        job.get(CONTRACT.RETRY_JITTER)
            .times(SessionSettings.function("random", SQLDataType.DOUBLE));
    return least(
            Times.seconds(job.get(CONTRACT.RETRY_MAXIMUM)),
            Times.seconds(job.get(CONTRACT.RETRY_INITIAL))
                .times(powerOfTwo(job.get(DISPATCH.ATTEMPT).minus(inline(1)))))
        .times(inline(1.0).minus(jitter));
  }

  private static Field<Double> decodeBackoff(TransitionRowSql job) {
    return least(
        inline(MAX_DECODE_BACKOFF_SECONDS), powerOfTwo(job.get(DISPATCH.DECODE_FAILURE_COUNT)));
  }

  private static Field<Double> powerOfTwo(Field<? extends Number> exponent) {
    return SessionSettings.function(
        "power",
        SQLDataType.DOUBLE,
        inline(2.0),
        least(greatest(exponent.cast(SQLDataType.INTEGER), inline(0)), inline(MAX_EXPONENT)));
  }

  static Condition becomesReady(TransitionRowSql job) {
    return job.get(NEXT).eq(inline(READY));
  }

  static Condition finishes(TransitionRowSql job) {
    return job.get(NEXT).in(inline(SUCCEEDED), inline(FAILED), inline(CANCELED));
  }

  /**
   * Returns the new {@code due_at}, whose meaning depends on the next state. For a pending job, it
   * is the time at which the wait for the provider's outcome times out. For a suspended job, it is
   * the time of suspension. For a ready job, it is the time of the next attempt, except that a
   * released job keeps its old due time and thus its position in the queue.
   */
  static Field<Instant> dueAt(TransitionRowSql job) {
    Condition ready = becomesReady(job);
    Condition released = job.causedBy(Exit.CLAIM_RELEASED, Decision.RELEASED).and(ready);
    Condition staysSuspended = job.was(DispatchState.suspended).andNot(ready);
    return when(becomesPending(job), job.get(TransitionSql.PENDING_UNTIL))
        .when(staysSuspended, least(job.get(DISPATCH.DUE_AT), job.get(NOW)))
        .when(released, greatest(job.get(DISPATCH.DUE_AT), job.get(DISPATCH.NOT_BEFORE)))
        .when(ready, job.get(RETRY_AT))
        .otherwise(job.get(NOW));
  }

  /**
   * Returns the delay before the first reconciliation. It is at least one lease duration, so that a
   * request in flight can reach the provider first.
   */
  static Field<Duration> reconcileDelay(TransitionRowSql job) {
    return greatest(job.get(CONTRACT.RETRY_INITIAL), job.get(CONTRACT.LEASE_DURATION));
  }

  /** Returns when the reconciler is due, or null if the job is not waiting for reconciliation. */
  static Field<Instant> reconcileAt(TransitionRowSql job) {
    Field<Duration> delay = reconcileDelay(job);
    return when(
        job.is(AMBIGUOUS)
            .andNot(becomesReady(job))
            .andNot(job.hasSafety(ProviderSafety.manual_resolution)),
        when(becomesPending(job), job.get(TransitionSql.PENDING_UNTIL))
            .otherwise(
                DSL.coalesce(job.get(DISPATCH.RECONCILE_AT), Times.plus(job.get(NOW), delay))));
  }

  static Field<Short> lostLeaseCount(TransitionRowSql job) {
    Field<Short> count = job.get(DISPATCH.LOST_LEASE_COUNT);
    return when(uncountedLostLease(job), count.plus(inline((short) 1))).otherwise(count);
  }

  /**
   * Returns the number of consecutive claims that failed to decode the payload or to create the
   * executor.
   */
  static Field<Short> decodeFailureCount(TransitionRowSql job) {
    Field<Short> count = job.get(DISPATCH.DECODE_FAILURE_COUNT);
    return when(job.causedBy(Exit.UNAVAILABLE), count.plus(inline((short) 1)))
        .otherwise(inline((short) 0));
  }

  /** The new state of the current attempt's permit. */
  static Field<PermitState> permitState(TransitionRowSql job) {
    return when(job.causedBy(Exit.SUCCEEDED).or(confirmsAttempt(job)), inline(PermitState.applied))
        .when(job.is(OUTCOME_UNKNOWN), inline(PermitState.unresolved))
        .otherwise(inline(PermitState.no_effect));
  }

  /**
   * Matches if the attempt itself ended as ambiguous or pending, but evidence has already confirmed
   * the effect.
   */
  static Condition confirmsAttempt(TransitionRowSql job) {
    return job.get(NEXT).eq(inline(SUCCEEDED)).and(job.is(OUTCOME_UNKNOWN));
  }
}
