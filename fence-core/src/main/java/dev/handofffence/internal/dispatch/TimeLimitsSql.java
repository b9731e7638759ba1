package dev.handofffence.internal.dispatch;

import static dev.handofffence.generated.Tables.CONTRACT;
import static dev.handofffence.generated.Tables.DISPATCH;
import static dev.handofffence.generated.Tables.WORK;
import static dev.handofffence.internal.dispatch.TransitionSql.AMBIGUOUS;
import static dev.handofffence.internal.dispatch.TransitionSql.ATTEMPTS_USED;
import static dev.handofffence.internal.dispatch.TransitionSql.RETRY_AT;
import static dev.handofffence.internal.sql.Conditions.isTrue;
import static org.jooq.impl.DSL.coalesce;
import static org.jooq.impl.DSL.greatest;
import static org.jooq.impl.DSL.inline;
import static org.jooq.impl.DSL.when;

import dev.handofffence.generated.enums.DispatchState;
import dev.handofffence.internal.sql.Times;
import java.time.Duration;
import java.time.Instant;
import org.jooq.Condition;
import org.jooq.Field;

/** The transition rules for the idempotency window and the retry budget (protocol section 5). */
public final class TimeLimitsSql {

  private TimeLimitsSql() {}

  /**
   * Returns the time from which a repeat could reach the provider after it has forgotten the key,
   * or null if the contract has no window. The query must join {@code contract}.
   */
  public static Field<Instant> windowEnd(Field<Instant> earliestSend) {
    return windowEnd(earliestSend, CONTRACT.IDEMPOTENCY_WINDOW, CONTRACT.ATTEMPT_TIMEOUT);
  }

  private static Field<Instant> windowEnd(
      Field<Instant> earliestSend, Field<Duration> window, Field<Duration> timeout) {
    return Times.plusSeconds(earliestSend, Times.seconds(window).minus(Times.seconds(timeout)));
  }

  /**
   * The window starts with the first ambiguous attempt. If the ambiguity has another source, such
   * as a restore, the job may have been sent at any time since it was enqueued.
   */
  static Field<Instant> repeatUntil(TransitionRowSql job) {
    Field<Instant> earliestSend =
        coalesce(
            when(job.is(DISPATCH.AMBIGUOUS).not(), job.get(DISPATCH.LEASED_AT)),
            job.get(WORK.ENQUEUED_AT));
    Field<Instant> end =
        windowEnd(
            earliestSend, job.get(CONTRACT.IDEMPOTENCY_WINDOW), job.get(CONTRACT.ATTEMPT_TIMEOUT));
    return when(job.is(AMBIGUOUS), coalesce(job.get(DISPATCH.REPEAT_UNTIL), end));
  }

  static Condition retryMissesWindow(TransitionRowSql job) {
    return isTrue(job.get(RETRY_AT).ge(repeatUntil(job)));
  }

  /**
   * Only a failed attempt can exhaust the budget. If an ambiguous attempt is resolved later, the
   * budget is evaluated at the time when the job was suspended.
   */
  static Condition budgetExhausted(TransitionRowSql job) {
    Condition afterAttempt = usedAttempt(job).and(job.get(RETRY_AT).ge(budgetAfterAttempt(job)));
    Condition afterResolution =
        job.causedBy(Decision.NOT_APPLIED)
            .and(job.get(DISPATCH.DUE_AT).ge(job.get(DISPATCH.RETRY_UNTIL)));
    return isTrue(afterAttempt.or(afterResolution));
  }

  /**
   * Extends the budget by the time that the job spent waiting. A released job keeps its due time,
   * so its next transition accounts for the wait. The first reconciliation delay counts toward the
   * budget like a backoff, so that timeouts and reconciliations cannot alternate indefinitely.
   */
  static Field<Instant> retryUntil(TransitionRowSql job) {
    Field<Double> suspension =
        secondsSinceDue(job, RETRY_AT).minus(Times.seconds(TransitionRulesSql.reconcileDelay(job)));
    return when(usedAttempt(job), budgetAfterAttempt(job))
        .when(job.causedBy(Decision.RETRIED), inline(null, DISPATCH.RETRY_UNTIL))
        .when(job.causedBy(Exit.CLAIM_RELEASED, Decision.RELEASED), job.get(DISPATCH.RETRY_UNTIL))
        .when(job.causedBy(Decision.NOT_APPLIED), extend(job, greatest(suspension, inline(0.0))))
        .otherwise(extend(job, secondsSinceDue(job, RETRY_AT)));
  }

  private static Condition usedAttempt(TransitionRowSql job) {
    return job.was(DispatchState.leased).and(job.get(ATTEMPTS_USED).eq(job.get(DISPATCH.ATTEMPT)));
  }

  private static Field<Instant> budgetAfterAttempt(TransitionRowSql job) {
    return coalesce(
        extend(job, secondsSinceDue(job, DISPATCH.LEASED_AT)),
        Times.plus(job.get(DISPATCH.LEASED_AT), job.get(CONTRACT.MAX_AGE)));
  }

  private static Field<Instant> extend(TransitionRowSql job, Field<Double> seconds) {
    return Times.plusSeconds(job.get(DISPATCH.RETRY_UNTIL), seconds);
  }

  private static Field<Double> secondsSinceDue(TransitionRowSql job, Field<Instant> until) {
    return Times.secondsBetween(job.get(DISPATCH.DUE_AT), job.get(until));
  }
}
