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

/**
 * Computes the two time limits on retries when a job changes state (protocol section 5).
 *
 * <p>The column {@code repeat_until} enforces the idempotency window: an ambiguous job must not be
 * sent again after the provider has forgotten the job's provider key.
 *
 * <p>The column {@code retry_until} is the time at which the retry budget runs out. Only failed
 * attempts and their backoff consume the budget. Whenever a job waits for another reason, such as a
 * backlog or a snooze, {@code retry_until} is postponed by the length of the wait.
 */
public final class TimeLimitsSql {

  private TimeLimitsSql() {}

  /**
   * Returns the time before which a repeated attempt must start, or null if the contract has no
   * idempotency window. This is one attempt timeout before the window ends, so that the whole
   * attempt fits into the window. The query must join {@code contract}.
   */
  public static Field<Instant> windowEnd(Field<Instant> earliestSend) {
    return windowEnd(earliestSend, CONTRACT.IDEMPOTENCY_WINDOW, CONTRACT.ATTEMPT_TIMEOUT);
  }

  private static Field<Instant> windowEnd(
      Field<Instant> earliestSend, Field<Duration> window, Field<Duration> timeout) {
    return Times.plusSeconds(earliestSend, Times.seconds(window).minus(Times.seconds(timeout)));
  }

  /**
   * Returns the new {@code repeat_until}, or null if the job is not ambiguous. An existing value is
   * kept. Otherwise the window starts when the ambiguous attempt was claimed. However, if a restore
   * made the job ambiguous, the time of the send is unknown, so the window starts when the job was
   * enqueued.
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

  /** Matches if the job is ambiguous and a retry would not fit into the idempotency window. */
  static Condition retryMissesWindow(TransitionRowSql job) {
    return isTrue(job.get(RETRY_AT).ge(repeatUntil(job)));
  }

  /**
   * Matches if the retry budget allows no further attempt. This happens in two cases. In the first,
   * an attempt has failed and the retry would start at or after {@code retry_until}. In the second,
   * a job is resolved as not applied, but its budget had already run out at the time of suspension
   * ({@code due_at}). Other transitions never exhaust the budget.
   */
  static Condition budgetExhausted(TransitionRowSql job) {
    Condition afterAttempt = usedAttempt(job).and(job.get(RETRY_AT).ge(budgetAfterAttempt(job)));
    Condition afterResolution =
        job.causedBy(Decision.NOT_APPLIED)
            .and(job.get(DISPATCH.DUE_AT).ge(job.get(DISPATCH.RETRY_UNTIL)));
    return isTrue(afterAttempt.or(afterResolution));
  }

  /** Returns the new {@code retry_until}. */
  static Field<Instant> retryUntil(TransitionRowSql job) {
    // A suspension consumes no budget, except for the delay before the first reconciliation.
    // That delay counts as backoff, so that a job whose sends keep timing out eventually stops.
    Field<Double> suspension =
        secondsSinceDue(job, RETRY_AT).minus(Times.seconds(TransitionRulesSql.reconcileDelay(job)));
    return when(usedAttempt(job), budgetAfterAttempt(job))
        .when(job.causedBy(Decision.RETRIED), inline(null, DISPATCH.RETRY_UNTIL))
        // A released job keeps its due time, so its next transition accounts for the wait.
        .when(job.causedBy(Exit.CLAIM_RELEASED, Decision.RELEASED), job.get(DISPATCH.RETRY_UNTIL))
        .when(job.causedBy(Decision.NOT_APPLIED), extend(job, greatest(suspension, inline(0.0))))
        .otherwise(extend(job, secondsSinceDue(job, RETRY_AT)));
  }

  /** Matches if an attempt has just ended and counts toward the maximum number of attempts. */
  private static Condition usedAttempt(TransitionRowSql job) {
    return job.was(DispatchState.leased).and(job.get(ATTEMPTS_USED).eq(job.get(DISPATCH.ATTEMPT)));
  }

  /**
   * Returns {@code retry_until} after a failed attempt. The first failed attempt starts the budget.
   * For later attempts, the wait between the job's due time and the claim must not consume the
   * budget, so that wait is added to {@code retry_until}.
   */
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
