package dev.handofffence.internal.operator;

import static dev.handofffence.generated.Tables.CONTRACT;
import static dev.handofffence.generated.Tables.EPOCH;
import static dev.handofffence.generated.Tables.FAILOVER;
import static dev.handofffence.generated.Tables.OUTCOME;
import static dev.handofffence.generated.Tables.PERMIT;
import static dev.handofffence.generated.Tables.WORK;
import static dev.handofffence.internal.sql.JooqCompat.exists;
import static org.jooq.impl.DSL.inline;
import static org.jooq.impl.DSL.max;
import static org.jooq.impl.DSL.select;
import static org.jooq.impl.DSL.selectOne;

import dev.handofffence.generated.enums.ProviderSafety;
import dev.handofffence.internal.sql.Conditions;
import dev.handofffence.internal.sql.Times;
import org.jooq.Condition;
import org.jooq.Record1;
import org.jooq.SelectConditionStep;

/**
 * Determines whether a failed or canceled job may nevertheless have had an effect (protocol
 * sections 4 and 7).
 */
final class FinalStateSql {

  private static final double REPLAY_SECONDS = 3_600;

  /** The query must join {@code work} and {@code contract}. */
  static final Condition MAY_HIDE_EFFECT =
      Conditions.isTrue(precedesRotation().or(mayHaveLostAttempt()).or(hasOpenOperation()));

  private FinalStateSql() {}

  /** The permit's epoch is checked too, because a restored server's clock may be behind. */
  private static Condition precedesRotation() {
    return WORK.FINISHED_AT
        .lt(select(max(EPOCH.ACTIVATED_AT)).from(EPOCH).where(EPOCH.EPOCH_NO.gt(inline(1))))
        .or(
            CommandPreambleSql.ACTIVE_EPOCH.gt(
                select(max(PERMIT.EPOCH_NO))
                    .from(PERMIT)
                    .where(PERMIT.SCOPE_KEY.eq(WORK.SCOPE_KEY))
                    .and(PERMIT.WORK_ID.eq(WORK.WORK_ID))));
  }

  /** A failover may have lost a retry of the job, or an earlier job for the same request. */
  static Condition mayHaveLostAttempt() {
    Condition mayBeRepeated =
        CONTRACT
            .PROVIDER_SAFETY
            .eq(inline(ProviderSafety.manual_resolution))
            .and(
                WORK.ENQUEUED_AT.between(
                    FAILOVER.DETECTED_AT,
                    Times.plusSeconds(FAILOVER.DETECTED_AT, inline(REPLAY_SECONDS))));
    return exists(
        selectOne()
            .from(FAILOVER)
            .where(FAILOVER.LOSSLESS.isFalse())
            .and(WORK.FINISHED_AT.lt(FAILOVER.DETECTED_AT).or(mayBeRepeated)));
  }

  private static Condition hasOpenOperation() {
    return exists(
        references("pending")
            .and(OUTCOME.RECORDED_AT.gt(WORK.FINISHED_AT))
            .except(references("rejected")));
  }

  private static SelectConditionStep<Record1<String>> references(String kind) {
    return select(OUTCOME.REFERENCE)
        .from(OUTCOME)
        .where(OUTCOME.SCOPE_KEY.eq(WORK.SCOPE_KEY))
        .and(OUTCOME.WORK_ID.eq(WORK.WORK_ID))
        .and(OUTCOME.KIND.eq(inline(kind)));
  }
}
