package dev.handofffence.internal.dispatch;

import static dev.handofffence.generated.Tables.DISPATCH;
import static dev.handofffence.generated.Tables.PERMIT;
import static org.jooq.impl.DSL.coalesce;
import static org.jooq.impl.DSL.field;
import static org.jooq.impl.DSL.inline;
import static org.jooq.impl.DSL.insertInto;
import static org.jooq.impl.DSL.max;
import static org.jooq.impl.DSL.name;
import static org.jooq.impl.DSL.select;
import static org.jooq.impl.DSL.update;
import static org.jooq.impl.DSL.when;

import dev.handofffence.generated.enums.PermitState;
import dev.handofffence.generated.tables.Permit;
import dev.handofffence.internal.sql.InsertSelect;
import java.time.Instant;
import org.jooq.CommonTableExpression;
import org.jooq.Condition;
import org.jooq.Field;
import org.jooq.UpdateSetMoreStep;

/** Updates the permits of ambiguous attempts when evidence shows whether the effect happened. */
public final class PermitResolutionSql {

  private PermitResolutionSql() {}

  /**
   * Builds the first part of an UPDATE that changes the state of settled permits. The original
   * state is kept in {@code reported_state}, so that the history still shows what each attempt
   * reported.
   */
  public static UpdateSetMoreStep<?> resolve(Field<PermitState> state, Field<Instant> now) {
    return update(PERMIT)
        .set(PERMIT.REPORTED_STATE, coalesce(PERMIT.REPORTED_STATE, PERMIT.STATE))
        .set(PERMIT.STATE, state)
        .set(PERMIT.RESOLVED_AT, now);
  }

  /**
   * Resolves the permits that earlier attempts left {@code unresolved}. If there was no effect, all
   * of them become {@code no_effect}. If there was an effect, the latest becomes {@code applied}
   * and the others stay unresolved.
   */
  static CommonTableExpression<?> resolveEarlier(TransitionRowSql job) {
    Condition applied = earlierAttemptSucceeded(job);
    Field<PermitState> state =
        when(applied, inline(PermitState.applied)).otherwise(inline(PermitState.no_effect));
    return name("resolved")
        .as(
            resolve(state, job.get(TransitionSql.NOW))
                .set(PERMIT.RESULT, job.get(TransitionSql.RESULT))
                .from(job.cte())
                .where(applied.or(TransitionRulesSql.rulesOutAnyEffect(job)))
                .and(job.hasKey(PERMIT.SCOPE_KEY, PERMIT.WORK_ID))
                .and(PERMIT.STATE.eq(inline(PermitState.unresolved)))
                .and(applied.not().or(PERMIT.LEASE_GENERATION.eq(lastUnresolved(job))))
                .returning(PERMIT.WORK_ID));
  }

  /**
   * Inserts an {@code applied} permit if evidence shows an effect but the job has no unresolved
   * permit, for example because a restore lost that permit. Every succeeded job needs an {@code
   * applied} permit, because the job's result is stored there.
   */
  static CommonTableExpression<?> recreate(TransitionRowSql job) {
    return name("recreated")
        .as(
            new InsertSelect()
                .set(PERMIT.SCOPE_KEY, job.get(DISPATCH.SCOPE_KEY))
                .set(PERMIT.WORK_ID, job.get(DISPATCH.WORK_ID))
                .set(PERMIT.LEASE_GENERATION, job.get(DISPATCH.LEASE_GENERATION).plus(inline(1)))
                .set(PERMIT.ATTEMPT, inline(0)) // the attempt number is unknown
                .set(PERMIT.EPOCH_NO, job.get(DISPATCH.EPOCH_NO))
                .set(PERMIT.STATE, inline(PermitState.applied))
                .set(PERMIT.GRANTED_AT, job.get(TransitionSql.NOW))
                .set(PERMIT.SETTLED_AT, job.get(TransitionSql.NOW))
                .set(PERMIT.CODE, when(job.causedBy(Decision.APPLIED), job.get(TransitionSql.CODE)))
                .set(PERMIT.RESULT, job.get(TransitionSql.RESULT))
                .build(
                    insertInto(PERMIT),
                    select ->
                        select
                            .from(job.cte())
                            .where(earlierAttemptSucceeded(job))
                            .and(lastUnresolved(job).isNull()))
                .returning(PERMIT.WORK_ID));
  }

  /**
   * Matches if the job succeeds because of evidence about an earlier attempt. Either no attempt was
   * running, or the attempt that has just ended had no effect.
   */
  private static Condition earlierAttemptSucceeded(TransitionRowSql job) {
    return job.get(TransitionSql.NEXT)
        .eq(inline(TransitionSql.SUCCEEDED))
        .andNot(job.causedBy(Exit.SUCCEEDED))
        .andNot(job.is(TransitionSql.OUTCOME_UNKNOWN));
  }

  private static Field<Integer> lastUnresolved(TransitionRowSql job) {
    Permit other = PERMIT.as("other");
    return field(
        select(max(other.LEASE_GENERATION))
            .from(other)
            .where(other.SCOPE_KEY.eq(job.get(DISPATCH.SCOPE_KEY)))
            .and(other.WORK_ID.eq(job.get(DISPATCH.WORK_ID)))
            .and(other.STATE.eq(inline(PermitState.unresolved))));
  }
}
