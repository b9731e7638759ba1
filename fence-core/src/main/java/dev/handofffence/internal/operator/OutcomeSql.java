package dev.handofffence.internal.operator;

import static dev.handofffence.generated.Tables.CONFLICT;
import static dev.handofffence.generated.Tables.DISPATCH;
import static dev.handofffence.generated.Tables.OUTCOME;
import static dev.handofffence.generated.Tables.PERMIT;
import static dev.handofffence.generated.Tables.WORK;
import static dev.handofffence.generated.Tables.WORK_EVENT;
import static org.jooq.impl.DSL.coalesce;
import static org.jooq.impl.DSL.condition;
import static org.jooq.impl.DSL.field;
import static org.jooq.impl.DSL.inline;
import static org.jooq.impl.DSL.insertInto;
import static org.jooq.impl.DSL.nullif;
import static org.jooq.impl.DSL.param;
import static org.jooq.impl.DSL.select;
import static org.jooq.impl.DSL.update;
import static org.jooq.impl.DSL.when;

import dev.handofffence.generated.enums.PermitState;
import dev.handofffence.internal.dispatch.PermitResolutionSql;
import dev.handofffence.internal.dispatch.TransitionSql;
import dev.handofffence.internal.sql.Conditions;
import dev.handofffence.internal.sql.Script;
import dev.handofffence.internal.sql.SessionSettings;
import dev.handofffence.internal.sql.Statement;
import java.util.UUID;
import org.jooq.Condition;
import org.jooq.Field;
import org.jooq.Param;
import org.jooq.impl.SQLDataType;

/** Reads and writes the evidence of one job. The caller holds its work and dispatch locks. */
final class OutcomeSql {

  static final Param<UUID> PROVIDER_KEY = param("provider_key", SQLDataType.UUID);
  static final Param<Integer> ENTRY = param("entry", SQLDataType.INTEGER);
  static final Param<Integer> GENERATION = param("generation", SQLDataType.INTEGER);
  static final Param<String> KIND = param("outcome_kind", SQLDataType.CLOB);
  static final Param<String> EVENT = param("event", SQLDataType.CLOB);
  static final Param<String> CONFLICT_KIND = param("conflict_kind", SQLDataType.CLOB);
  static final Param<Boolean> IS_REJECTED = param("is_rejected", SQLDataType.BOOLEAN);
  static final Param<String> LOCK_TIMEOUT = param("lock_timeout", SQLDataType.VARCHAR);

  /** Empty if the operation is unknown. */
  static final Param<String> REFERENCE = param("reference", SQLDataType.CLOB);

  private static final Param<Long> SCOPE_KEY = CommandPreambleSql.SCOPE_KEY;
  private static final Param<UUID> WORK_ID = CommandPreambleSql.WORK_ID;
  private static final Field<String> REFERENCE_OR_NULL = nullif(REFERENCE, inline(""));

  static final Script SET_LOCK_TIMEOUT =
      Script.of(Statement.of(select(SessionSettings.setLocally("lock_timeout", LOCK_TIMEOUT))));

  static final Statement PERMITS =
      Statement.ofRows(
          select(
                  PERMIT.LEASE_GENERATION,
                  PERMIT.LEASE_OWNER,
                  PERMIT.STATE,
                  PERMIT.REFERENCE,
                  PERMIT.RESOLVED_AT,
                  PERMIT.RESULT)
              .from(PERMIT)
              .where(isJob(PERMIT.SCOPE_KEY, PERMIT.WORK_ID))
              .orderBy(PERMIT.LEASE_GENERATION));

  static final Statement OUTCOMES =
      Statement.ofRows(
          select(
                  OUTCOME.KIND,
                  OUTCOME.SOURCE,
                  OUTCOME.LEASE_GENERATION,
                  OUTCOME.REFERENCE,
                  OUTCOME.CODE,
                  OUTCOME.RESULT)
              .from(OUTCOME)
              .where(isJob(OUTCOME.SCOPE_KEY, OUTCOME.WORK_ID))
              .orderBy(OUTCOME.ENTRY));

  /** IS TRUE keeps the planner from scanning the scope. */
  static final Statement REPEATED_JOB =
      Statement.ofRows(
          select(WORK.WORK_ID)
              .from(WORK)
              .where(WORK.PROVIDER_KEY.eq(PROVIDER_KEY))
              .and(Conditions.isTrue(WORK.SCOPE_KEY.eq(SCOPE_KEY))));

  static final Script READ = Script.of(PERMITS, OUTCOMES);

  static final Script INSERT = Script.of(insertOutcome(), insertEvent());

  /**
   * Updates the dispatch row and permit of an unfinished job. Increments the revision, so that
   * commands based on the previous state are refused.
   */
  static final Script MARK = Script.of(markDispatch(), markPermit());

  static final Script INSERT_CONFLICT =
      Script.of(
          Statement.of(
              insertInto(CONFLICT)
                  .set(CONFLICT.SCOPE_KEY, SCOPE_KEY)
                  .set(CONFLICT.WORK_ID, WORK_ID)
                  .set(CONFLICT.ENTRY, ENTRY)
                  .set(CONFLICT.KIND, CONFLICT_KIND)));

  private OutcomeSql() {}

  static Condition isJob(Field<Long> scopeKey, Field<UUID> workId) {
    return scopeKey.eq(SCOPE_KEY).and(workId.eq(WORK_ID));
  }

  /**
   * The entry can exist only if the caller's snapshot hides it. ON CONFLICT then raises a
   * serialization failure instead of a unique violation.
   */
  private static Statement insertOutcome() {
    return Statement.of(
        insertInto(OUTCOME)
            .set(OUTCOME.SCOPE_KEY, SCOPE_KEY)
            .set(OUTCOME.WORK_ID, WORK_ID)
            .set(OUTCOME.ENTRY, ENTRY)
            .set(OUTCOME.LEASE_GENERATION, GENERATION)
            .set(OUTCOME.KIND, KIND)
            .set(OUTCOME.SOURCE, CommandSql.ACTOR)
            .set(OUTCOME.REFERENCE, REFERENCE_OR_NULL)
            .set(OUTCOME.CODE, DecisionSql.CODE)
            .set(OUTCOME.RESULT, DecisionSql.RESULT)
            .onConflictDoNothing());
  }

  private static Statement insertEvent() {
    return Statement.of(
        insertInto(WORK_EVENT)
            .set(WORK_EVENT.SCOPE_KEY, SCOPE_KEY)
            .set(WORK_EVENT.WORK_ID, WORK_ID)
            .set(WORK_EVENT.LEASE_GENERATION, GENERATION)
            .set(WORK_EVENT.EVENT, EVENT)
            .set(WORK_EVENT.CODE, DecisionSql.CODE)
            .set(WORK_EVENT.ACTOR, CommandSql.ACTOR)
            .set(WORK_EVENT.REASON, REFERENCE_OR_NULL));
  }

  private static Statement markDispatch() {
    Condition isApplied = KIND.eq(inline(TransitionSql.text(Outcome.Kind.APPLIED)));
    return Statement.of(
        update(DISPATCH)
            .set(DISPATCH.HAS_OUTCOME, inline(true))
            .set(DISPATCH.CONFIRMED, field(condition(DISPATCH.CONFIRMED).or(isApplied)))
            .set(
                DISPATCH.AMBIGUOUS,
                field(condition(DISPATCH.AMBIGUOUS).orNot(condition(IS_REJECTED))))
            .set(DISPATCH.REVISION, DISPATCH.REVISION.plus(inline(1)))
            .where(isJob(DISPATCH.SCOPE_KEY, DISPATCH.WORK_ID)));
  }

  /** A permit becomes {@code applied} only in the transition that finishes its job. */
  private static Statement markPermit() {
    Field<PermitState> state =
        when(condition(IS_REJECTED), inline(PermitState.no_effect))
            .otherwise(inline(PermitState.unresolved));
    return Statement.of(
        PermitResolutionSql.resolve(state, SessionSettings.clock())
            .set(PERMIT.REFERENCE, coalesce(PERMIT.REFERENCE, REFERENCE_OR_NULL))
            .where(isJob(PERMIT.SCOPE_KEY, PERMIT.WORK_ID))
            .and(PERMIT.LEASE_GENERATION.eq(GENERATION))
            .and(PERMIT.STATE.ne(inline(PermitState.admitted))));
  }
}
