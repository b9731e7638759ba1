package dev.handofffence.internal.operator;

import static dev.handofffence.generated.Tables.CONFLICT;
import static dev.handofffence.generated.Tables.DISPATCH;
import static dev.handofffence.generated.Tables.OUTCOME;
import static dev.handofffence.generated.Tables.PERMIT;
import static dev.handofffence.generated.Tables.WORK;
import static dev.handofffence.generated.Tables.WORK_EVENT;
import static dev.handofffence.internal.operator.OperatorSql.NOW;
import static dev.handofffence.internal.operator.OperatorSql.SCOPE_KEY;
import static dev.handofffence.internal.operator.OperatorSql.WORK_ID;
import static dev.handofffence.internal.operator.OperatorSql.isBoundJob;
import static dev.handofffence.internal.operator.OperatorSql.toText;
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
import dev.handofffence.internal.sql.Conditions;
import dev.handofffence.internal.sql.Script;
import dev.handofffence.internal.sql.SessionSettings;
import dev.handofffence.internal.sql.Statement;
import java.util.UUID;
import org.jooq.Condition;
import org.jooq.Field;
import org.jooq.Param;
import org.jooq.impl.SQLDataType;

/**
 * Reads and stores the outcomes that webhooks, reconcilers and workers with stale claims report for
 * a job. The caller must lock the job's rows in {@code work} and {@code dispatch} before writing.
 */
final class OutcomeSql {

  static final Param<UUID> PROVIDER_KEY = param("provider_key", SQLDataType.UUID);

  /** The position of an outcome among those of its job, starting at 1. */
  static final Param<Integer> ENTRY = param("entry", SQLDataType.INTEGER);

  static final Param<Integer> GENERATION = param("generation", SQLDataType.INTEGER);
  static final Param<String> KIND = param("outcome_kind", SQLDataType.CLOB);
  static final Param<String> EVENT = param("event", SQLDataType.CLOB);
  static final Param<String> CONFLICT_KIND = param("conflict_kind", SQLDataType.CLOB);
  static final Param<Boolean> IS_REJECTED = param("is_rejected", SQLDataType.BOOLEAN);
  static final Param<String> LOCK_TIMEOUT = param("lock_timeout", SQLDataType.VARCHAR);

  /** The provider's ID of the operation, or an empty string if it is unknown. */
  static final Param<String> REFERENCE = param("reference", SQLDataType.CLOB);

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
              .where(isBoundJob(PERMIT))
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
              .where(isBoundJob(OUTCOME))
              .orderBy(OUTCOME.ENTRY));

  /** Returns a row if a failover or restore may have lost one of the job's attempts. */
  static final Statement LOST_ATTEMPT =
      Statement.ofRows(
          select(DISPATCH.WORK_ID)
              .from(DISPATCH)
              .where(isBoundJob(DISPATCH))
              .and(DISPATCH.LOST_ATTEMPT));

  /**
   * Finds a job by its provider key. Wrapping the scope condition in IS TRUE keeps the planner from
   * using that condition for an index scan of all jobs in the scope.
   */
  static final Statement FIND_BY_PROVIDER_KEY =
      Statement.ofRows(
          select(WORK.WORK_ID)
              .from(WORK)
              .where(WORK.PROVIDER_KEY.eq(PROVIDER_KEY))
              .and(Conditions.isTrue(WORK.SCOPE_KEY.eq(SCOPE_KEY))));

  /** Locks the scope and the job, and reads the job with its permits and outcomes. */
  static final Script LOCK_AND_READ =
      CommandSql.LOCK_SCOPE
          .then(WorkUpdateSql.LOCK)
          .then(WorkUpdateSql.READ)
          .then(Script.of(PERMITS, OUTCOMES, LOST_ATTEMPT));

  static final Script INSERT = Script.of(insertOutcome(), insertEvent());

  /**
   * Updates the dispatch row and permit of an unfinished job. Increments the revision, so that
   * commands based on the previous state are refused.
   */
  static final Script UPDATE_JOB = Script.of(updateDispatch(), updatePermit());

  static final Script INSERT_CONFLICT =
      Script.of(
          Statement.of(
              insertInto(CONFLICT)
                  .set(CONFLICT.SCOPE_KEY, SCOPE_KEY)
                  .set(CONFLICT.WORK_ID, WORK_ID)
                  .set(CONFLICT.ENTRY, ENTRY)
                  .set(CONFLICT.KIND, CONFLICT_KIND)));

  private OutcomeSql() {}

  /**
   * Inserts the outcome. At REPEATABLE READ or above, the caller may not see a recent outcome and
   * may reuse its entry number. A plain insert would then fail with a unique violation. ON CONFLICT
   * DO NOTHING normally skips the insert, but at these isolation levels it raises a serialization
   * failure if the existing row is invisible to the transaction. That failure tells the caller to
   * retry.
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
            .set(OUTCOME.CODE, WorkUpdateSql.CODE)
            .set(OUTCOME.RESULT, WorkUpdateSql.RESULT)
            .onConflictDoNothing());
  }

  private static Statement insertEvent() {
    return Statement.of(
        insertInto(WORK_EVENT)
            .set(WORK_EVENT.SCOPE_KEY, SCOPE_KEY)
            .set(WORK_EVENT.WORK_ID, WORK_ID)
            .set(WORK_EVENT.LEASE_GENERATION, GENERATION)
            .set(WORK_EVENT.EVENT, EVENT)
            .set(WORK_EVENT.CODE, WorkUpdateSql.CODE)
            .set(WORK_EVENT.ACTOR, CommandSql.ACTOR)
            .set(WORK_EVENT.REASON, REFERENCE_OR_NULL));
  }

  private static Statement updateDispatch() {
    Condition isApplied = KIND.eq(inline(toText(Outcome.Kind.APPLIED)));
    Condition isAcceptedWithoutPermit = GENERATION.eq(inline(0)).andNot(condition(IS_REJECTED));
    return Statement.of(
        update(DISPATCH)
            .set(DISPATCH.HAS_OUTCOME, inline(true))
            .set(DISPATCH.CONFIRMED, field(condition(DISPATCH.CONFIRMED).or(isApplied)))
            .set(
                DISPATCH.AMBIGUOUS,
                field(condition(DISPATCH.AMBIGUOUS).orNot(condition(IS_REJECTED))))
            .set(
                DISPATCH.LOST_ATTEMPT,
                field(condition(DISPATCH.LOST_ATTEMPT).or(isAcceptedWithoutPermit)))
            .set(DISPATCH.REVISION, DISPATCH.REVISION.plus(inline(1)))
            .where(isBoundJob(DISPATCH)));
  }

  /**
   * Updates the settled permit that the outcome refers to. A rejection sets it to {@code
   * no_effect}, and any other outcome to {@code unresolved}. The permit becomes {@code applied}
   * later, when the job succeeds.
   */
  private static Statement updatePermit() {
    Field<PermitState> state =
        when(condition(IS_REJECTED), inline(PermitState.no_effect))
            .otherwise(inline(PermitState.unresolved));
    return Statement.of(
        PermitResolutionSql.resolve(state, NOW)
            .set(PERMIT.REFERENCE, coalesce(PERMIT.REFERENCE, REFERENCE_OR_NULL))
            .where(isBoundJob(PERMIT))
            .and(PERMIT.LEASE_GENERATION.eq(GENERATION))
            .and(PERMIT.STATE.ne(inline(PermitState.admitted))));
  }
}
