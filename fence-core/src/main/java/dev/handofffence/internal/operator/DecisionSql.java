package dev.handofffence.internal.operator;

import static dev.handofffence.generated.Tables.CONTRACT;
import static dev.handofffence.generated.Tables.DISPATCH;
import static dev.handofffence.generated.Tables.OUTCOME;
import static dev.handofffence.generated.Tables.PERMIT;
import static dev.handofffence.generated.Tables.SCOPE;
import static dev.handofffence.generated.Tables.WORK;
import static dev.handofffence.generated.Tables.WORK_STATE;
import static dev.handofffence.internal.sql.Columns.column;
import static dev.handofffence.internal.sql.Columns.isScope;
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
import dev.handofffence.internal.sql.Row;
import dev.handofffence.internal.sql.Script;
import dev.handofffence.internal.sql.SessionSettings;
import dev.handofffence.internal.sql.Statement;
import dev.handofffence.internal.sql.Times;
import dev.handofffence.internal.store.HistorySql;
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
import org.jooq.TableField;
import org.jooq.impl.DSL;
import org.jooq.impl.SQLDataType;

/**
 * Locks, reads and updates the jobs of one scope for a command. Reading is a separate statement, so
 * it sees changes committed during the lock wait.
 */
final class DecisionSql {

  static final Param<byte[][]> RESULT_ARRAY = param("result", SQLDataType.BLOB.array());

  private static final Field<UUID> UNNESTED_ID =
      SessionSettings.function("unnest", SQLDataType.UUID, CommandSql.WORK_IDS.parameter())
          .as("target_id");
  private static final Field<Long> BOUND_SCOPE = CommandPreambleSql.SCOPE_KEY.as("target_scope");

  /**
   * The keys of the jobs, in ID order. Statements join them because PostgreSQL 16 can evaluate
   * {@code work_id = ANY (...)} by scanning the whole scope.
   */
  private static final Table<?> TARGETS =
      DSL.selectDistinct(BOUND_SCOPE, UNNESTED_ID).orderBy(UNNESTED_ID).asTable("targets");

  private static final Field<Long> TARGET_SCOPE = column(TARGETS, BOUND_SCOPE);
  private static final Field<UUID> TARGET_ID = column(TARGETS, UNNESTED_ID);

  static final Param<String> DECISION = param("decision", SQLDataType.CLOB);
  static final Param<String> CODE = param("code", SQLDataType.CLOB);

  /** The timeout of {@link Decision#ACCEPTED}. */
  static final Param<Double> TIMEOUT_SECONDS = param("timeout_seconds", SQLDataType.DOUBLE);

  /** Whether commits may have been lost. If so, a missing permit does not rule out an effect. */
  static final Param<Boolean> RESTORED = param("restored", SQLDataType.BOOLEAN);

  /** The new start time of a reschedule, in ISO 8601 format. Other commands ignore it. */
  static final Param<String> START_TIME = param("start_time", SQLDataType.CLOB);

  /** Bound as a one-element array, because the result may be null. */
  static final Field<byte[]> RESULT = field("({0})[1]", SQLDataType.BLOB, RESULT_ARRAY);

  private static final Field<Instant> NOW = SessionSettings.clock();

  /** Used in subqueries, because a join can scan the whole scope if statistics are stale. */
  private static final Condition IS_SAME_JOB =
      WORK.SCOPE_KEY.eq(DISPATCH.SCOPE_KEY).and(WORK.WORK_ID.eq(DISPATCH.WORK_ID));

  private static final Field<Boolean> HAS_OLD_EPOCH =
      isTrue("old_epoch", WORK_STATE.EPOCH_NO.lt(CommandPreambleSql.ACTIVE_EPOCH));

  private static final Field<Boolean> HAS_LATE_EFFECT =
      isTrue(
          "late_effect",
          exists(
              selectOne()
                  .from(OUTCOME)
                  .where(OUTCOME.SCOPE_KEY.eq(WORK_STATE.SCOPE_KEY))
                  .and(OUTCOME.WORK_ID.eq(WORK_STATE.WORK_ID))
                  .and(OUTCOME.KIND.eq(inline("applied")))));

  private static final Field<Instant> READ_AT = NOW.as("read_at");

  /** Locks the work rows and then the dispatch rows, each in ID order. */
  static final Script LOCK =
      Script.of(
          Statement.of(forEachTarget(lookup(WORK.WORK_ID, WORK.SCOPE_KEY).forNoKeyUpdate())),
          Statement.of(forEachTarget(lookup(DISPATCH.WORK_ID, DISPATCH.SCOPE_KEY).forUpdate())));

  static final Statement LOCKED_WORK =
      Statement.ofRows(
          forEachTarget(
              WorkViewSql.ofAnyScope(
                      WORK_STATE.SCOPE_KEY.eq(TARGET_SCOPE).and(WORK_STATE.WORK_ID.eq(TARGET_ID)),
                      HAS_OLD_EPOCH,
                      READ_AT,
                      HAS_LATE_EFFECT)
                  .limit(inline(1))));

  static final Script READ = Script.of(LOCKED_WORK);

  /** Recreates the dispatch rows of failed and canceled jobs, in the suspended state. */
  static final Script REVIVE = Script.of(revive(), archiveFinalState(), reopen());

  private static final TransitionSql TRANSITION = new TransitionSql(lockedRows());

  static final Statement CHANGE_STATE = decide();

  /** Applies the transition table. Returns {@link TransitionSql#NEXT} for each job. */
  static final Script DECIDE = Script.of(CHANGE_STATE);

  static final Statement KEEP_STATE = keep();

  /** Records a command without changing state. Returns {@link TransitionSql#NEXT} for each job. */
  static final Script KEEP = Script.of(KEEP_STATE);

  private DecisionSql() {}

  static LockedWork locked(Row row) {
    return new LockedWork(
        WorkViewSql.view(row), row.get(HAS_OLD_EPOCH), row.get(READ_AT), row.get(HAS_LATE_EFFECT));
  }

  private static <R extends Record> SelectForUpdateStep<Record1<UUID>> lookup(
      TableField<R, UUID> id, TableField<R, Long> scopeKey) {
    return select(id).from(id.getTable()).where(isTarget(id, scopeKey));
  }

  private static Select<Record> forEachTarget(Select<?> query) {
    Table<?> job = query.asTable("job");
    return select(job.fields()).from(TARGETS, lateral(job));
  }

  private static Statement revive() {
    Table<?> last =
        select(
                max(PERMIT.LEASE_GENERATION).as(PERMIT.LEASE_GENERATION),
                max(PERMIT.ATTEMPT).as(PERMIT.ATTEMPT))
            .from(PERMIT)
            .where(PERMIT.SCOPE_KEY.eq(WORK.SCOPE_KEY))
            .and(PERMIT.WORK_ID.eq(WORK.WORK_ID))
            .asTable("last");
    Field<Integer> generation = coalesce(column(last, PERMIT.LEASE_GENERATION), inline(0));
    // The same margin as in mark_ambiguous().
    Field<Integer> lostGeneration =
        when(FinalStateSql.mayHaveLostAttempt(), generation.plus(inline(1000)));
    Field<Integer> attempt = column(last, PERMIT.ATTEMPT);

    return Statement.of(
        insertInto(
                DISPATCH,
                DISPATCH.SCOPE_KEY,
                DISPATCH.WORK_ID,
                DISPATCH.CONTRACT_KEY,
                DISPATCH.EPOCH_NO,
                DISPATCH.REVISION,
                DISPATCH.LEASE_GENERATION,
                DISPATCH.LOST_GENERATION,
                DISPATCH.ATTEMPT,
                DISPATCH.DUE_AT,
                DISPATCH.DEADLINE_AT,
                DISPATCH.NOT_BEFORE,
                DISPATCH.STATE,
                DISPATCH.REASON,
                DISPATCH.NOTIFY_ON_COMPLETION,
                DISPATCH.AMBIGUOUS)
            .select(
                select(
                        WORK.SCOPE_KEY,
                        WORK.WORK_ID,
                        WORK.CONTRACT_KEY,
                        CommandPreambleSql.ACTIVE_EPOCH,
                        WORK.REVISION,
                        generation.plus(inline(1)),
                        lostGeneration,
                        coalesce(attempt, inline(0)),
                        NOW,
                        WORK.DEADLINE_AT,
                        WORK.NOT_BEFORE,
                        inline(DispatchState.suspended),
                        inline(SuspendReason.ambiguous_outcome),
                        CONTRACT.NOTIFY_ON_COMPLETION,
                        field(FinalStateSql.MAY_HIDE_EFFECT))
                    .from(TARGETS)
                    .crossJoin(WORK)
                    .join(CONTRACT)
                    .on(CONTRACT.CONTRACT_KEY.eq(WORK.CONTRACT_KEY))
                    .crossJoin(lateral(last))
                    .where(isTarget(WORK.WORK_ID, WORK.SCOPE_KEY))));
  }

  /** Copies the final state to the history before it is cleared from the work row. */
  private static Statement archiveFinalState() {
    return Statement.of(
        HistorySql.insert(
            select(
                    WORK.FINISHED_AT,
                    WORK.SCOPE_KEY,
                    field(
                        select(DISPATCH.LEASE_GENERATION.minus(inline(1)))
                            .from(DISPATCH)
                            .where(IS_SAME_JOB)),
                    WORK.WORK_ID,
                    WORK.FINAL_STATE.cast(SQLDataType.CLOB),
                    WORK.CODE,
                    HistorySql.NONE,
                    HistorySql.NONE)
                .from(TARGETS, WORK)
                .where(isTarget(WORK.WORK_ID, WORK.SCOPE_KEY))));
  }

  private static Statement reopen() {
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
            .where(isTarget(WORK.WORK_ID, WORK.SCOPE_KEY)));
  }

  private static Statement decide() {
    List<CommonTableExpression<?>> ctes = new ArrayList<>(TRANSITION.ctes());

    ctes.add(insertHistory(TRANSITION.output()));
    return Statement.ofRows(
        with(ctes).select(TRANSITION.output(TransitionSql.NEXT)).from(TRANSITION.output()));
  }

  /** The input of the transition table: the dispatch rows, moved to the active epoch. */
  private static CommonTableExpression<?> lockedRows() {
    Map<String, Field<?>> replaced =
        Map.of(
            DISPATCH.EPOCH_NO.getName(),
            CommandPreambleSql.ACTIVE_EPOCH.as(DISPATCH.EPOCH_NO),
            DISPATCH.AMBIGUOUS.getName(),
            field(isAmbiguous()).as(DISPATCH.AMBIGUOUS),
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
                    field(select(WORK.ENQUEUED_AT).from(WORK).where(IS_SAME_JOB))
                        .as(WORK.ENQUEUED_AT),
                    NOW.as(TransitionSql.NOW),
                    field(SCOPE.DISABLED_AT.isNotNull()).as(TransitionSql.DISABLED))
                .from(TARGETS)
                .crossJoin(DISPATCH)
                .join(SCOPE)
                .on(SCOPE.SCOPE_KEY.eq(CommandPreambleSql.SCOPE_KEY))
                .where(isTarget(DISPATCH.WORK_ID, DISPATCH.SCOPE_KEY)));
  }

  private static Condition isAmbiguous() {
    return condition(DISPATCH.AMBIGUOUS)
        .or(condition(RESTORED).and(DISPATCH.EPOCH_NO.lt(CommandPreambleSql.ACTIVE_EPOCH)));
  }

  /** Only the retry of a ready job discards the start time that the application requested. */
  private static Field<Instant> notBefore() {
    Condition startsEarly =
        DECISION
            .eq(inline(TransitionSql.text(Decision.RETRIED)))
            .and(DISPATCH.STATE.eq(inline(DispatchState.ready)))
            .and(DISPATCH.EPOCH_NO.eq(CommandPreambleSql.ACTIVE_EPOCH));
    return when(
            DECISION.eq(inline(TransitionSql.text(Decision.RESCHEDULED))),
            START_TIME.cast(SQLDataType.INSTANT))
        .when(startsEarly.not(), DISPATCH.NOT_BEFORE);
  }

  private static Field<Instant> cancelRequestedAt() {
    return when(
            DECISION.eq(inline(TransitionSql.text(Decision.CANCELED))),
            coalesce(DISPATCH.CANCEL_REQUESTED_AT, NOW))
        .otherwise(DISPATCH.CANCEL_REQUESTED_AT);
  }

  private static Statement keep() {
    Condition waits =
        DISPATCH
            .STATE
            .eq(inline(DispatchState.suspended))
            .and(isAmbiguous())
            .and(CONTRACT.PROVIDER_SAFETY.ne(inline(ProviderSafety.manual_resolution)));
    Field<String> next =
        coalesce(DISPATCH.REASON.cast(SQLDataType.CLOB), DISPATCH.STATE.cast(SQLDataType.CLOB));
    CommonTableExpression<?> kept =
        name("kept")
            .as(
                update(DISPATCH)
                    .set(DISPATCH.EPOCH_NO, CommandPreambleSql.ACTIVE_EPOCH)
                    .set(DISPATCH.AMBIGUOUS, field(isAmbiguous()))
                    .set(DISPATCH.CANCEL_REQUESTED_AT, cancelRequestedAt())
                    .set(
                        DISPATCH.RECONCILE_AT,
                        when(
                            waits,
                            coalesce(DISPATCH.RECONCILE_AT, ReconciliationSql.FIRST_RECONCILE_AT)))
                    .set(DISPATCH.REVISION, DISPATCH.REVISION.plus(inline(1)))
                    .from(TARGETS, CONTRACT)
                    .where(CONTRACT.CONTRACT_KEY.eq(DISPATCH.CONTRACT_KEY))
                    .and(isTarget(DISPATCH.WORK_ID, DISPATCH.SCOPE_KEY))
                    .returning(
                        DISPATCH.SCOPE_KEY,
                        DISPATCH.WORK_ID,
                        DISPATCH.LEASE_GENERATION,
                        next.as(TransitionSql.NEXT),
                        NOW.as(TransitionSql.NOW)));
    return Statement.ofRows(
        with(kept, insertHistory(kept)).select(column(kept, TransitionSql.NEXT)).from(kept));
  }

  private static CommonTableExpression<?> insertHistory(Table<?> changed) {
    return CommandSql.insertHistory(
        changed, column(changed, TransitionSql.NOW), column(changed, TransitionSql.NEXT));
  }

  private static Condition isTarget(Field<UUID> id, Field<Long> scopeKey) {
    return isScope(scopeKey, TARGET_SCOPE).and(id.eq(TARGET_ID));
  }

  private static Field<Boolean> isTrue(String name, Condition condition) {
    return field(Conditions.isTrue(condition)).as(name);
  }
}
