package dev.handofffence.internal.dispatch;

import static dev.handofffence.generated.Tables.DISPATCH;
import static dev.handofffence.generated.Tables.PERMIT;
import static dev.handofffence.internal.sql.Columns.isScope;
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
import java.time.Instant;
import org.jooq.CommonTableExpression;
import org.jooq.Condition;
import org.jooq.Field;
import org.jooq.UpdateSetMoreStep;

/** Applies evidence to settled permits, and preserves what their attempts reported. */
public final class PermitResolutionSql {

  private PermitResolutionSql() {}

  /** Starts an update that changes the state of settled permits. */
  public static UpdateSetMoreStep<?> resolve(Field<PermitState> state, Field<Instant> now) {
    return update(PERMIT)
        .set(PERMIT.REPORTED_STATE, coalesce(PERMIT.REPORTED_STATE, PERMIT.STATE))
        .set(PERMIT.STATE, state)
        .set(PERMIT.RESOLVED_AT, now);
  }

  /**
   * Evidence of no effect resolves all unresolved permits. Evidence of an effect resolves only the
   * latest, because the outcome of the others remains unknown.
   */
  static CommonTableExpression<?> resolveEarlier(TransitionRowSql job) {
    Condition proven = isProven(job);
    Field<PermitState> state =
        when(proven, inline(PermitState.applied)).otherwise(inline(PermitState.no_effect));
    return name("resolved")
        .as(
            resolve(state, job.get(TransitionSql.NOW))
                .set(PERMIT.RESULT, job.get(TransitionSql.RESULT))
                .from(job.cte())
                .where(proven.or(TransitionRulesSql.refutesAll(job)))
                .and(isScope(PERMIT.SCOPE_KEY, job.get(DISPATCH.SCOPE_KEY)))
                .and(PERMIT.WORK_ID.eq(job.get(DISPATCH.WORK_ID)))
                .and(PERMIT.STATE.eq(inline(PermitState.unresolved)))
                .and(proven.not().or(PERMIT.LEASE_GENERATION.eq(lastUnresolved(job))))
                .returning(PERMIT.WORK_ID));
  }

  /** Inserts a permit for an effect that has none, for example because a restore lost it. */
  static CommonTableExpression<?> recreate(TransitionRowSql job) {
    return name("recreated")
        .as(
            insertInto(
                    PERMIT,
                    PERMIT.SCOPE_KEY,
                    PERMIT.WORK_ID,
                    PERMIT.LEASE_GENERATION,
                    PERMIT.ATTEMPT,
                    PERMIT.EPOCH_NO,
                    PERMIT.STATE,
                    PERMIT.GRANTED_AT,
                    PERMIT.SETTLED_AT,
                    PERMIT.CODE,
                    PERMIT.RESULT)
                .select(
                    select(
                            job.get(DISPATCH.SCOPE_KEY),
                            job.get(DISPATCH.WORK_ID),
                            job.get(DISPATCH.LEASE_GENERATION).plus(inline(1)),
                            inline(0),
                            job.get(DISPATCH.EPOCH_NO),
                            inline(PermitState.applied),
                            job.get(TransitionSql.NOW),
                            job.get(TransitionSql.NOW),
                            when(job.causedBy(Decision.APPLIED), job.get(TransitionSql.CODE)),
                            job.get(TransitionSql.RESULT))
                        .from(job.cte())
                        .where(isProven(job))
                        .and(lastUnresolved(job).isNull()))
                .returning(PERMIT.WORK_ID));
  }

  /** The job succeeded, and the current attempt, if any, had no effect. */
  private static Condition isProven(TransitionRowSql job) {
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
