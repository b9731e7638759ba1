package dev.handofffence.internal.operator;

import static dev.handofffence.generated.Tables.CONTRACT;
import static dev.handofffence.generated.Tables.EPOCH;
import static dev.handofffence.generated.Tables.FAILOVER;
import static dev.handofffence.generated.Tables.OUTCOME;
import static dev.handofffence.generated.Tables.PERMIT;
import static dev.handofffence.generated.Tables.WORK;
import static dev.handofffence.internal.operator.OperatorSql.ACTIVE_EPOCH;
import static dev.handofffence.internal.operator.OperatorSql.isSameJob;
import static dev.handofffence.internal.sql.JooqCompat.exists;
import static org.jooq.impl.DSL.inline;
import static org.jooq.impl.DSL.max;
import static org.jooq.impl.DSL.select;
import static org.jooq.impl.DSL.selectOne;

import dev.handofffence.generated.enums.ProviderSafety;
import dev.handofffence.internal.sql.Conditions;
import dev.handofffence.internal.sql.Times;
import java.time.Instant;
import org.jooq.Condition;
import org.jooq.Field;
import org.jooq.Record1;
import org.jooq.SelectConditionStep;

/**
 * Determines whether a failed or canceled job may nevertheless have had an effect (protocol
 * sections 4 and 7).
 */
final class UnrecordedEffectSql {

  /** The length of the replay period for {@code MANUAL_RESOLUTION} contracts. */
  private static final double REPLAY_SECONDS = 3_600;

  /**
   * Whether the job may have had an effect that its final state does not show. The enclosing query
   * must join {@code work} and {@code contract}.
   */
  static final Condition IS_POSSIBLE =
      Conditions.isTrue(finishedInEarlierEpoch().or(isAffectedByFailover()).or(hasOpenOperation()));

  private UnrecordedEffectSql() {}

  /**
   * Whether the job finished before the last epoch rotation. The rotation may have followed the
   * restore of a backup. If an operator retried the job after that backup was taken, the store has
   * no record of the retry.
   *
   * <p>The condition compares the job's finish time with the time of the rotation. That alone is
   * not enough, because the clock of a restored server may be behind. The condition is also true if
   * the job's latest permit belongs to an earlier epoch.
   */
  private static Condition finishedInEarlierEpoch() {
    return WORK.FINISHED_AT
        .lt(select(max(EPOCH.ACTIVATED_AT)).from(EPOCH).where(EPOCH.EPOCH_NO.gt(inline(1))))
        .or(
            ACTIVE_EPOCH.gt(
                select(max(PERMIT.EPOCH_NO)).from(PERMIT).where(isSameJob(PERMIT, WORK))));
  }

  /**
   * Whether a failover may have lost the record of an attempt that carried out this job's effect.
   * There are three cases.
   *
   * <ul>
   *   <li>The job finished before the failover. A later retry may have been lost.
   *   <li>The job was pending at the failover, and its operation was rejected afterward. The
   *       failover may have lost an earlier delivery of that rejection, and a retry that followed
   *       it.
   *   <li>The job was enqueued in the replay period, so it may repeat a lost job. This case matters
   *       only for {@code MANUAL_RESOLUTION} contracts. With other contracts, such a job is marked
   *       as ambiguous from the start.
   * </ul>
   */
  static Condition isAffectedByFailover() {
    Field<Instant> replayEnd = Times.plusSeconds(FAILOVER.DETECTED_AT, inline(REPLAY_SECONDS));
    Condition isManual = CONTRACT.PROVIDER_SAFETY.eq(inline(ProviderSafety.manual_resolution));
    // An enqueue inserts its job before it checks for a failover, so a repeated job can be older
    // than the detection. It cannot be older than the loss interval.
    Condition mayRepeatLostJob =
        isManual.and(WORK.ENQUEUED_AT.between(FAILOVER.LOST_AFTER, replayEnd));
    return exists(
        selectOne()
            .from(FAILOVER)
            .where(FAILOVER.LOSSLESS.isFalse())
            .and(
                WORK.FINISHED_AT
                    .lt(FAILOVER.DETECTED_AT)
                    .or(wasRejectedAfterFailover())
                    .or(mayRepeatLostJob)));
  }

  /** Whether the job's last attempt ended before the failover, and a rejection arrived after it. */
  private static Condition wasRejectedAfterFailover() {
    return FAILOVER
        .DETECTED_AT
        .gt(select(max(PERMIT.SETTLED_AT)).from(PERMIT).where(isSameJob(PERMIT, WORK)))
        .and(
            FAILOVER.DETECTED_AT.le(
                select(max(OUTCOME.RECORDED_AT))
                    .from(OUTCOME)
                    .where(isSameJob(OUTCOME, WORK))
                    .and(OUTCOME.KIND.eq(inline("rejected")))));
  }

  /**
   * Whether a provider's operation, such as a payment, was reported as pending after the job
   * finished. Operations that were also reported as rejected do not count.
   */
  private static Condition hasOpenOperation() {
    return exists(
        references("pending")
            .and(OUTCOME.RECORDED_AT.gt(WORK.FINISHED_AT))
            .except(references("rejected")));
  }

  private static SelectConditionStep<Record1<String>> references(String kind) {
    return select(OUTCOME.REFERENCE)
        .from(OUTCOME)
        .where(isSameJob(OUTCOME, WORK))
        .and(OUTCOME.KIND.eq(inline(kind)));
  }
}
