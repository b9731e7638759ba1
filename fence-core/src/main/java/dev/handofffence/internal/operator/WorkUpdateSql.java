package dev.handofffence.internal.operator;

import static dev.handofffence.generated.Tables.CONTRACT;
import static dev.handofffence.generated.Tables.DISPATCH;
import static dev.handofffence.generated.Tables.OUTCOME;
import static dev.handofffence.generated.Tables.PERMIT;
import static dev.handofffence.generated.Tables.SCOPE;
import static dev.handofffence.generated.Tables.WORK;
import static dev.handofffence.generated.Tables.WORK_EVENT;
import static dev.handofffence.generated.Tables.WORK_STATE;
import static dev.handofffence.internal.operator.OperatorSql.ACTIVE_EPOCH;
import static dev.handofffence.internal.operator.OperatorSql.NOW;
import static dev.handofffence.internal.operator.OperatorSql.SCOPE_KEY;
import static dev.handofffence.internal.operator.OperatorSql.isSameJob;
import static dev.handofffence.internal.operator.OperatorSql.toText;
import static dev.handofffence.internal.sql.Columns.column;
import static dev.handofffence.internal.sql.Columns.sameColumn;
import static dev.handofffence.internal.sql.Columns.scopeKeyEquals;
import static dev.handofffence.internal.sql.JooqCompat.exists;
import static org.jooq.impl.DSL.coalesce;
import static org.jooq.impl.DSL.condition;
import static org.jooq.impl.DSL.field;
import static org.jooq.impl.DSL.inline;
import static org.jooq.impl.DSL.insertInto;
import static org.jooq.impl.DSL.lateral;
import static org.jooq.impl.DSL.max;
import static org.jooq.impl.DSL.name;
import static org.jooq.impl.DSL.param;
import static org.jooq.impl.DSL.select;
import static org.jooq.impl.DSL.selectOne;
import static org.jooq.impl.DSL.update;
import static org.jooq.impl.DSL.when;
import static org.jooq.impl.DSL.with;

import dev.handofffence.generated.enums.DispatchState;
import dev.handofffence.generated.enums.ProviderSafety;
import dev.handofffence.generated.enums.SuspendReason;
import dev.handofffence.internal.dispatch.Decision;
import dev.handofffence.internal.dispatch.TransitionSql;
import dev.handofffence.internal.sql.Conditions;
import dev.handofffence.internal.sql.InsertSelect;
import dev.handofffence.internal.sql.Results;
import dev.handofffence.internal.sql.Row;
import dev.handofffence.internal.sql.Script;
import dev.handofffence.internal.sql.SessionSettings;
import dev.handofffence.internal.sql.Statement;
import dev.handofffence.internal.sql.Times;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.jooq.CommonTableExpression;
import org.jooq.Condition;
import org.jooq.Field;
import org.jooq.Param;
import org.jooq.Record;
import org.jooq.Record1;
import org.jooq.Select;
import org.jooq.SelectForUpdateStep;
import org.jooq.Table;
import org.jooq.impl.DSL;
import org.jooq.impl.SQLDataType;

/**
 * Locks, reads and updates the jobs that a command targets. All jobs belong to one scope. Locking
 * and reading are separate statements, so that the read sees changes that were committed during the
 * lock wait.
 */
final class WorkUpdateSql {

  /**
   * The encoded job result that the command stores. A bind value must not be null, so the nullable
   * result is wrapped in an array with one element.
   */
  static final Param<byte[][]> RESULT_ARRAY = param("result", SQLDataType.BLOB.array());

  private static final Field<UUID> UNNESTED_ID =
      SessionSettings.function("unnest", SQLDataType.UUID, CommandSql.WORK_IDS.parameter())
          .as("target_id");
  private static final Field<Long> BOUND_SCOPE = SCOPE_KEY.as("target_scope");

  /**
   * The primary keys of the jobs, in ID order. Statements join this table instead of using {@code
   * work_id = ANY (...)}, which PostgreSQL 16 may evaluate by scanning the whole scope.
   */
  private static final Table<?> TARGETS =
      DSL.selectDistinct(BOUND_SCOPE, UNNESTED_ID).orderBy(UNNESTED_ID).asTable("targets");

  private static final Field<Long> TARGET_SCOPE = column(TARGETS, BOUND_SCOPE);
  private static final Field<UUID> TARGET_ID = column(TARGETS, UNNESTED_ID);

  /** The lowercase name of the {@link Decision}, which says what the command does to the jobs. */
  static final Param<String> DECISION = param("decision", SQLDataType.CLOB);

  static final Param<String> CODE = param("code", SQLDataType.CLOB);

  /** How long a job stays pending after {@link Decision#ACCEPTED}. Other decisions ignore it. */
  static final Param<Double> TIMEOUT_SECONDS = param("timeout_seconds", SQLDataType.DOUBLE);

  /** Whether a restore may have lost commits. If so, jobs of earlier epochs become ambiguous. */
  static final Param<Boolean> RESTORED = param("restored", SQLDataType.BOOLEAN);

  /** The new start time of a reschedule, in ISO 8601 format. Other commands ignore it. */
  static final Param<String> START_TIME = param("start_time", SQLDataType.CLOB);

  /** The element of {@link #RESULT_ARRAY}: the encoded job result, or null if there is none. */
  static final Field<byte[]> RESULT = field("({0})[1]", SQLDataType.BLOB, RESULT_ARRAY);

  /**
   * The number of lease generations to skip after a failover, so that a new claim does not reuse
   * the generation of a claim that the failover lost. The SQL function {@code mark_ambiguous} uses
   * the same value.
   */
  private static final int LOST_GENERATION_MARGIN = 1_000;

  private static final Field<Boolean> HAS_OLD_EPOCH =
      field(Conditions.isTrue(WORK_STATE.EPOCH_NO.lt(ACTIVE_EPOCH))).as("old_epoch");

  private static final Field<Boolean> HAS_APPLIED_OUTCOME =
      hasAppliedOutcome().as("has_applied_outcome");

  private static final Field<Instant> READ_AT = NOW.as("read_at");

  /** Locks the work rows and then the dispatch rows, each in ID order. */
  static final Script LOCK =
      Script.of(
          Statement.of(forEachTarget(lookup(WORK).forNoKeyUpdate())),
          Statement.of(forEachTarget(lookup(DISPATCH).forUpdate())));

  private static final Statement READ_JOBS =
      Statement.ofRows(
          forEachTarget(
              WorkViewSql.selectJob(
                      TARGET_SCOPE, TARGET_ID, HAS_OLD_EPOCH, READ_AT, HAS_APPLIED_OUTCOME)
                  .limit(inline(1))));

  /**
   * Reads the store identity, the command's earlier executions, the scope's state and the jobs.
   * Decode the jobs with {@link #jobs}.
   */
  static final Script READ = CommandSql.READ.then(Script.of(READ_JOBS));

  /**
   * Turns failed and canceled jobs into suspended ones, so that {@link #CHANGE_STATE} can retry
   * them.
   */
  static final Script REOPEN =
      Script.of(recreateDispatchRows(), archiveFinalState(), clearFinalState());

  /**
   * Moves each job to the state that results from {@link #DECISION}. Returns that state as {@link
   * TransitionSql#NEXT}.
   */
  static final Statement CHANGE_STATE = changeState();

  /**
   * Updates jobs without changing their state, either to record a cancellation request or to
   * release them after an epoch rotation. Returns each job's state, or the reason if it is
   * suspended, as {@link TransitionSql#NEXT}.
   */
  static final Statement UPDATE_IN_SAME_STATE = updateInSameState();

  private WorkUpdateSql() {}

  /** Decodes the jobs that {@link #READ} returned. */
  static List<LockedWork> jobs(Results results) {
    return results.of(READ_JOBS).map(WorkUpdateSql::job);
  }

  private static LockedWork job(Row row) {
    return new LockedWork(
        WorkViewSql.view(row),
        row.get(HAS_OLD_EPOCH),
        row.get(READ_AT),
        row.get(HAS_APPLIED_OUTCOME));
  }

  private static Field<Boolean> hasAppliedOutcome() {
    var outcomes = selectOne().from(OUTCOME).where(isSameJob(OUTCOME, WORK_STATE));
    return field(Conditions.isTrue(exists(outcomes.and(OUTCOME.KIND.eq(inline("applied"))))));
  }

  private static SelectForUpdateStep<Record1<UUID>> lookup(Table<?> table) {
    return select(sameColumn(table, WORK.WORK_ID)).from(table).where(isTarget(table));
  }

  private static Select<Record> forEachTarget(Select<?> query) {
    Table<?> job = query.asTable("job");
    return select(job.fields()).from(TARGETS, lateral(job));
  }

  /**
   * Inserts a suspended dispatch row for each finished job. The lease generation and the attempt
   * count continue from the job's last permit.
   */
  private static Statement recreateDispatchRows() {
    Table<?> last =
        select(
                max(PERMIT.LEASE_GENERATION).as(PERMIT.LEASE_GENERATION),
                max(PERMIT.ATTEMPT).as(PERMIT.ATTEMPT))
            .from(PERMIT)
            .where(isSameJob(PERMIT, WORK))
            .asTable("last");
    Field<Integer> generation = coalesce(column(last, PERMIT.LEASE_GENERATION), inline(0));
    Field<Integer> lostGeneration =
        when(
            UnrecordedEffectSql.isAffectedByFailover(),
            generation.plus(inline(LOST_GENERATION_MARGIN)));
    Field<Integer> attempt = column(last, PERMIT.ATTEMPT);

    return Statement.of(
        new InsertSelect()
            .set(DISPATCH.SCOPE_KEY, WORK.SCOPE_KEY)
            .set(DISPATCH.WORK_ID, WORK.WORK_ID)
            .set(DISPATCH.CONTRACT_KEY, WORK.CONTRACT_KEY)
            .set(DISPATCH.EPOCH_NO, ACTIVE_EPOCH)
            .set(DISPATCH.REVISION, WORK.REVISION)
            .set(DISPATCH.LEASE_GENERATION, generation.plus(inline(1)))
            .set(DISPATCH.LOST_GENERATION, lostGeneration)
            .set(DISPATCH.ATTEMPT, coalesce(attempt, inline(0)))
            .set(DISPATCH.DUE_AT, NOW)
            .set(DISPATCH.DEADLINE_AT, WORK.DEADLINE_AT)
            .set(DISPATCH.NOT_BEFORE, WORK.NOT_BEFORE)
            .set(DISPATCH.STATE, inline(DispatchState.suspended))
            .set(DISPATCH.REASON, inline(SuspendReason.ambiguous_outcome))
            .set(DISPATCH.NOTIFY_ON_COMPLETION, CONTRACT.NOTIFY_ON_COMPLETION)
            .set(DISPATCH.AMBIGUOUS, field(UnrecordedEffectSql.IS_POSSIBLE))
            .set(DISPATCH.LOST_ATTEMPT, field(UnrecordedEffectSql.IS_POSSIBLE))
            .build(
                insertInto(DISPATCH),
                select ->
                    select
                        .from(TARGETS)
                        .crossJoin(WORK)
                        .join(CONTRACT)
                        .on(CONTRACT.CONTRACT_KEY.eq(WORK.CONTRACT_KEY))
                        .crossJoin(lateral(last))
                        .where(isTarget(WORK))));
  }

  /** Copies each job's final state to the history. Must run before {@link #clearFinalState}. */
  private static Statement archiveFinalState() {
    return Statement.of(
        new InsertSelect()
            .set(WORK_EVENT.RECORDED_AT, WORK.FINISHED_AT)
            .set(WORK_EVENT.SCOPE_KEY, WORK.SCOPE_KEY)
            .set(
                WORK_EVENT.LEASE_GENERATION,
                ofSameJob(DISPATCH, DISPATCH.LEASE_GENERATION.minus(inline(1))))
            .set(WORK_EVENT.WORK_ID, WORK.WORK_ID)
            .set(WORK_EVENT.EVENT, WORK.FINAL_STATE.cast(SQLDataType.CLOB))
            .set(WORK_EVENT.CODE, WORK.CODE)
            .build(
                insertInto(WORK_EVENT),
                select -> select.from(TARGETS, WORK).where(isTarget(WORK))));
  }

  private static Statement clearFinalState() {
    return Statement.of(
        update(WORK)
            .set(WORK.FINAL_STATE, inline(null, WORK.FINAL_STATE))
            .set(WORK.FINISHED_AT, inline(null, WORK.FINISHED_AT))
            .set(WORK.DEADLINE_AT, inline(null, WORK.DEADLINE_AT))
            .set(WORK.NOT_BEFORE, inline(null, WORK.NOT_BEFORE))
            .set(WORK.REVISION, inline(null, WORK.REVISION))
            .set(WORK.CODE, inline(null, WORK.CODE))
            .set(WORK.REJECTED, inline(null, WORK.REJECTED))
            .from(TARGETS)
            .where(isTarget(WORK)));
  }

  private static Statement changeState() {
    TransitionSql transition = new TransitionSql(transitionInput());
    List<CommonTableExpression<?>> ctes = new ArrayList<>(transition.ctes());
    ctes.add(insertHistory(transition.output()));
    return Statement.ofRows(
        with(ctes).select(transition.output(TransitionSql.NEXT)).from(transition.output()));
  }

  /**
   * Selects the rows from which {@link TransitionSql} computes the next states: the dispatch rows,
   * with the active epoch and the command's arguments.
   */
  private static CommonTableExpression<?> transitionInput() {
    Map<String, Field<?>> replaced =
        Map.of(
            DISPATCH.EPOCH_NO.getName(),
            ACTIVE_EPOCH.as(DISPATCH.EPOCH_NO),
            DISPATCH.AMBIGUOUS.getName(),
            field(isAmbiguous()).as(DISPATCH.AMBIGUOUS),
            DISPATCH.LOST_ATTEMPT.getName(),
            field(mayHaveLostAttempt()).as(DISPATCH.LOST_ATTEMPT),
            DISPATCH.NOT_BEFORE.getName(),
            notBefore().as(DISPATCH.NOT_BEFORE),
            DISPATCH.CANCEL_REQUESTED_AT.getName(),
            cancelRequestedAt().as(DISPATCH.CANCEL_REQUESTED_AT));
    List<Field<?>> row =
        TransitionSql.DISPATCH_COLUMNS.stream()
            .<Field<?>>map(column -> replaced.getOrDefault(column.getName(), column))
            .toList();
    return name("locked")
        .asMaterialized(
            select(row)
                .select(
                    DECISION.as(TransitionSql.EXIT),
                    CODE.as(TransitionSql.CODE),
                    DSL.castNull(TransitionSql.REFERENCE).as(TransitionSql.REFERENCE),
                    Times.plusSeconds(NOW, TIMEOUT_SECONDS).as(TransitionSql.PENDING_UNTIL),
                    RESULT.as(TransitionSql.RESULT),
                    inline(0L).as(TransitionSql.ORDINALITY),
                    ofSameJob(WORK, WORK.ENQUEUED_AT).as(WORK.ENQUEUED_AT),
                    NOW.as(TransitionSql.NOW),
                    field(SCOPE.DISABLED_AT.isNotNull()).as(TransitionSql.DISABLED))
                .from(TARGETS)
                .crossJoin(DISPATCH)
                .join(SCOPE)
                .on(SCOPE.SCOPE_KEY.eq(SCOPE_KEY))
                .where(isTarget(DISPATCH)));
  }

  private static Condition isAmbiguous() {
    return condition(DISPATCH.AMBIGUOUS).or(wasRestored());
  }

  private static Condition mayHaveLostAttempt() {
    return condition(DISPATCH.LOST_ATTEMPT).or(wasRestored());
  }

  private static Condition wasRestored() {
    return condition(RESTORED).and(DISPATCH.EPOCH_NO.lt(ACTIVE_EPOCH));
  }

  /**
   * Returns the job's start time after the command. A reschedule replaces it, a retry of a ready
   * job clears it, and all other commands keep it.
   */
  private static Field<Instant> notBefore() {
    Condition startsEarly =
        isDecision(Decision.RETRIED)
            .and(DISPATCH.STATE.eq(inline(DispatchState.ready)))
            .and(DISPATCH.EPOCH_NO.eq(ACTIVE_EPOCH));
    return when(isDecision(Decision.RESCHEDULED), START_TIME.cast(SQLDataType.INSTANT))
        .when(startsEarly.not(), DISPATCH.NOT_BEFORE);
  }

  private static Field<Instant> cancelRequestedAt() {
    return when(isDecision(Decision.CANCELED), coalesce(DISPATCH.CANCEL_REQUESTED_AT, NOW))
        .otherwise(DISPATCH.CANCEL_REQUESTED_AT);
  }

  private static Statement updateInSameState() {
    Condition needsReconciler =
        DISPATCH
            .STATE
            .eq(inline(DispatchState.suspended))
            .and(isAmbiguous())
            .and(CONTRACT.PROVIDER_SAFETY.ne(inline(ProviderSafety.manual_resolution)))
            .and(DISPATCH.REASON.ne(inline(SuspendReason.manual_resolution)));
    Field<String> next =
        coalesce(DISPATCH.REASON.cast(SQLDataType.CLOB), DISPATCH.STATE.cast(SQLDataType.CLOB));
    CommonTableExpression<?> updated =
        name("updated")
            .as(
                update(DISPATCH)
                    .set(DISPATCH.EPOCH_NO, ACTIVE_EPOCH)
                    .set(DISPATCH.AMBIGUOUS, field(isAmbiguous()))
                    .set(DISPATCH.LOST_ATTEMPT, field(mayHaveLostAttempt()))
                    .set(DISPATCH.CANCEL_REQUESTED_AT, cancelRequestedAt())
                    .set(
                        DISPATCH.RECONCILE_AT,
                        when(
                            needsReconciler,
                            coalesce(DISPATCH.RECONCILE_AT, ReconciliationSql.FIRST_RECONCILE_AT)))
                    .set(DISPATCH.REVISION, DISPATCH.REVISION.plus(inline(1)))
                    .from(TARGETS, CONTRACT)
                    .where(CONTRACT.CONTRACT_KEY.eq(DISPATCH.CONTRACT_KEY))
                    .and(isTarget(DISPATCH))
                    .returning(
                        DISPATCH.SCOPE_KEY,
                        DISPATCH.WORK_ID,
                        DISPATCH.LEASE_GENERATION,
                        next.as(TransitionSql.NEXT),
                        NOW.as(TransitionSql.NOW)));
    return Statement.ofRows(
        with(updated, insertHistory(updated))
            .select(column(updated, TransitionSql.NEXT))
            .from(updated));
  }

  private static CommonTableExpression<?> insertHistory(Table<?> changed) {
    return CommandSql.insertHistory(
        changed, column(changed, TransitionSql.NOW), column(changed, TransitionSql.NEXT));
  }

  /** Joins a table to {@link #TARGETS}. */
  private static Condition isTarget(Table<?> table) {
    return scopeKeyEquals(sameColumn(table, WORK.SCOPE_KEY), TARGET_SCOPE)
        .and(sameColumn(table, WORK.WORK_ID).eq(TARGET_ID));
  }

  private static Condition isDecision(Decision decision) {
    return DECISION.eq(inline(toText(decision)));
  }

  /**
   * Reads from a job's work row in a query on its dispatch row, or vice versa. This is a subquery,
   * because a join can scan the whole scope if the planner's statistics are stale.
   */
  private static <T> Field<T> ofSameJob(Table<?> workOrDispatch, Field<T> column) {
    return field(select(column).from(workOrDispatch).where(isSameJob(WORK, DISPATCH)));
  }
}
