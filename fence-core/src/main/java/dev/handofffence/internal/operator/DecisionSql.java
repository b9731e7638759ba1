package dev.handofffence.internal.operator;

import static dev.handofffence.generated.Tables.CONTRACT;
import static dev.handofffence.generated.Tables.DISPATCH;
import static dev.handofffence.generated.Tables.EPOCH;
import static dev.handofffence.generated.Tables.PERMIT;
import static dev.handofffence.generated.Tables.SCOPE;
import static dev.handofffence.generated.Tables.WORK;
import static dev.handofffence.generated.Tables.WORK_EVENT;
import static dev.handofffence.generated.Tables.WORK_STATE;
import static dev.handofffence.internal.sql.Columns.column;
import static dev.handofffence.internal.sql.Columns.cte;
import static dev.handofffence.internal.sql.Columns.isScope;
import static dev.handofffence.internal.sql.JooqCompat.notExists;
import static org.jooq.impl.DSL.any;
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
import dev.handofffence.generated.enums.PermitState;
import dev.handofffence.generated.enums.ProviderSafety;
import dev.handofffence.generated.enums.SuspendReason;
import dev.handofffence.generated.tables.Permit;
import dev.handofffence.internal.dispatch.Decision;
import dev.handofffence.internal.dispatch.TransitionSql;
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
import org.jooq.SelectForUpdateStep;
import org.jooq.Table;
import org.jooq.TableField;
import org.jooq.impl.SQLDataType;

/**
 * Decisions about Works of one scope, one or many: they are locked first, and judged and written by
 * later statements.
 */
final class DecisionSql {

  private static final Param<UUID[]> IDS = param("work_ids", SQLDataType.UUID.array());
  private static final Param<String> DECISION = param("decision", SQLDataType.CLOB);

  /**
   * Whether the store may have been restored since the last epoch: then its permits prove nothing.
   */
  private static final Param<Boolean> RESTORED = param("restored", SQLDataType.BOOLEAN);

  /** An array of one, which may be null. */
  private static final Field<byte[]> RESULT =
      field("({0})[1]", SQLDataType.BLOB, param("result", SQLDataType.BLOB.array()));

  private static final Field<Instant> NOW = SessionSettings.clock();

  private static final Field<Boolean> IS_OF_OLD_EPOCH =
      isTrue("old_epoch", WORK_STATE.EPOCH_NO.lt(CommandPreambleSql.ACTIVE_EPOCH));
  private static final Field<Boolean> DEADLINE_HAS_PASSED =
      isTrue("deadline_passed", WORK_STATE.DEADLINE_AT.le(NOW));
  private static final Field<Boolean> LAST_START_HAS_PASSED =
      isTrue(
          "last_start_passed",
          coalesce(
                  WORK_STATE.START_DEADLINE_AT,
                  Times.plus(WORK_STATE.ENQUEUED_AT, CONTRACT.MAX_AGE))
              .le(NOW));

  /** Locks the Works and then their rows of dispatch, both in order. */
  static final Script LOCK =
      Script.of(
          Statement.of(ordered(WORK.WORK_ID, WORK.SCOPE_KEY).forNoKeyUpdate()),
          Statement.of(ordered(DISPATCH.WORK_ID, DISPATCH.SCOPE_KEY).forUpdate()));

  /** Reads what was locked. */
  static final Script READ =
      Script.of(
          Statement.ofRows(
              WorkViewSql.ofWorks(
                  WORK_STATE.WORK_ID.eq(any(IDS)),
                  IS_OF_OLD_EPOCH,
                  DEADLINE_HAS_PASSED,
                  LAST_START_HAS_PASSED)));

  /** Gives Works that ended without an effect a row of dispatch again, suspended. */
  static final Script REVIVE = Script.of(revive(), tellEnds(), reopen());

  private static final TransitionSql TRANSITION = new TransitionSql(held());

  /**
   * Decides by the rules. Returns {@link TransitionSql#NEXT} of each Work: its state, or the reason
   * of its suspension.
   */
  static final Script DECIDE = Script.of(decide());

  /** Records a decision in rows whose state stays. Returns the same as {@link #DECIDE}. */
  static final Script KEEP = Script.of(keep());

  private DecisionSql() {}

  static LockedWork locked(Row row) {
    return new LockedWork(
        WorkViewSql.view(row),
        row.get(IS_OF_OLD_EPOCH),
        row.get(DEADLINE_HAS_PASSED),
        row.get(LAST_START_HAS_PASSED));
  }

  private static <R extends Record> SelectForUpdateStep<Record1<UUID>> ordered(
      TableField<R, UUID> id, TableField<R, Long> scopeKey) {
    return select(id).from(id.getTable()).where(isTheirs(id, scopeKey)).orderBy(id);
  }

  private static Statement revive() {
    Field<Integer> generation = field(name("last", "lease_generation"), SQLDataType.INTEGER);
    Field<Integer> attempt = field(name("last", "attempt"), SQLDataType.INTEGER);
    Field<Integer> epoch = field(name("last", "epoch_no"), SQLDataType.INTEGER);
    Table<?> last =
        select(
                max(PERMIT.LEASE_GENERATION).as(generation),
                max(PERMIT.ATTEMPT).as(attempt),
                max(PERMIT.EPOCH_NO).as(epoch))
            .from(PERMIT)
            .where(PERMIT.SCOPE_KEY.eq(WORK.SCOPE_KEY))
            .and(PERMIT.WORK_ID.eq(WORK.WORK_ID))
            .asTable("last");
    return Statement.of(
        insertInto(
                DISPATCH,
                DISPATCH.SCOPE_KEY,
                DISPATCH.WORK_ID,
                DISPATCH.CONTRACT_KEY,
                DISPATCH.EPOCH_NO,
                DISPATCH.REVISION,
                DISPATCH.LEASE_GENERATION,
                DISPATCH.ATTEMPT,
                DISPATCH.DUE_AT,
                DISPATCH.DEADLINE_AT,
                DISPATCH.START_DEADLINE_AT,
                DISPATCH.STATE,
                DISPATCH.REASON,
                DISPATCH.NOTIFY_ON_COMPLETION,
                DISPATCH.AMBIGUOUS)
            .select(
                select(
                        WORK.SCOPE_KEY,
                        WORK.WORK_ID,
                        WORK.CONTRACT_KEY,
                        EPOCH.EPOCH_NO,
                        WORK.REVISION,
                        coalesce(generation, inline(0)).plus(inline(1)),
                        coalesce(attempt, inline(0)),
                        NOW,
                        WORK.DEADLINE_AT,
                        Times.plus(WORK.ENQUEUED_AT, CONTRACT.MAX_AGE),
                        inline(DispatchState.suspended),
                        inline(SuspendReason.ambiguous_outcome),
                        CONTRACT.NOTIFY_ON_COMPLETION,
                        // Since then a restored store may have forgotten that it ran again. The
                        // restored server's clock may be behind that of the old one.
                        field(
                            WORK.FINISHED_AT
                                .lt(EPOCH.ACTIVATED_AT)
                                .or(coalesce(epoch, EPOCH.EPOCH_NO).lt(EPOCH.EPOCH_NO))))
                    .from(WORK)
                    .join(CONTRACT)
                    .on(CONTRACT.CONTRACT_KEY.eq(WORK.CONTRACT_KEY))
                    .join(EPOCH)
                    .on(EPOCH.EPOCH_NO.eq(CommandPreambleSql.ACTIVE_EPOCH))
                    .crossJoin(lateral(last))
                    .where(isTheirs(WORK.WORK_ID, WORK.SCOPE_KEY))));
  }

  /** The history reads an end from the row of work, which forgets it now. */
  private static Statement tellEnds() {
    return Statement.of(
        insertInto(
                WORK_EVENT,
                WORK_EVENT.RECORDED_AT,
                WORK_EVENT.SCOPE_KEY,
                WORK_EVENT.LEASE_GENERATION,
                WORK_EVENT.WORK_ID,
                WORK_EVENT.EVENT,
                WORK_EVENT.CODE)
            .select(
                select(
                        WORK.FINISHED_AT,
                        WORK.SCOPE_KEY,
                        DISPATCH.LEASE_GENERATION.minus(inline(1)),
                        WORK.WORK_ID,
                        WORK.FINAL_STATE.cast(SQLDataType.CLOB),
                        WORK.CODE)
                    .from(WORK)
                    .join(DISPATCH)
                    .on(DISPATCH.SCOPE_KEY.eq(WORK.SCOPE_KEY))
                    .and(DISPATCH.WORK_ID.eq(WORK.WORK_ID))
                    .where(isTheirs(WORK.WORK_ID, WORK.SCOPE_KEY))));
  }

  private static Statement reopen() {
    return Statement.of(
        update(WORK)
            .set(WORK.FINAL_STATE, inline(null, WORK.FINAL_STATE))
            .set(WORK.FINISHED_AT, inline(null, WORK.FINISHED_AT))
            .set(WORK.DEADLINE_AT, inline(null, WORK.DEADLINE_AT))
            .set(WORK.REVISION, inline(null, WORK.REVISION))
            .set(WORK.CODE, inline(null, WORK.CODE))
            .where(isTheirs(WORK.WORK_ID, WORK.SCOPE_KEY)));
  }

  private static Statement decide() {
    List<CommonTableExpression<?>> steps = new ArrayList<>();
    steps.addAll(TRANSITION.ctes());
    steps.addAll(List.of(settlePermits(), permitByEvidence(), tell(TRANSITION.output().getName())));
    return Statement.ofRows(
        with(steps).select(TRANSITION.output(TransitionSql.NEXT)).from(TRANSITION.output()));
  }

  /** The rows as the rules see them: of the active epoch from now on. */
  private static CommonTableExpression<?> held() {
    Map<String, Field<?>> replaced =
        Map.of(
            DISPATCH.EPOCH_NO.getName(), CommandPreambleSql.ACTIVE_EPOCH.as(DISPATCH.EPOCH_NO),
            DISPATCH.AMBIGUOUS.getName(), field(isInDoubt()).as(DISPATCH.AMBIGUOUS),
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
                    CommandSql.KIND.cast(SQLDataType.CLOB).as(TransitionSql.CODE),
                    RESULT.as(TransitionSql.RESULT),
                    inline(0L).as(TransitionSql.ORDINALITY),
                    WORK.ENQUEUED_AT,
                    NOW.as(TransitionSql.NOW),
                    field(SCOPE.DISABLED_AT.isNotNull()).as(TransitionSql.DISABLED))
                .from(DISPATCH)
                .join(WORK)
                .on(WORK.SCOPE_KEY.eq(DISPATCH.SCOPE_KEY))
                .and(WORK.WORK_ID.eq(DISPATCH.WORK_ID))
                .join(SCOPE)
                .on(SCOPE.SCOPE_KEY.eq(DISPATCH.SCOPE_KEY))
                .where(isTheirs(DISPATCH.WORK_ID, DISPATCH.SCOPE_KEY)));
  }

  private static Condition isInDoubt() {
    return condition(DISPATCH.AMBIGUOUS)
        .or(condition(RESTORED).and(DISPATCH.EPOCH_NO.lt(CommandPreambleSql.ACTIVE_EPOCH)));
  }

  private static Field<Instant> cancelRequestedAt() {
    return when(
            DECISION.eq(inline(TransitionSql.text(Decision.CANCELED))),
            coalesce(DISPATCH.CANCEL_REQUESTED_AT, NOW))
        .otherwise(DISPATCH.CANCEL_REQUESTED_AT);
  }

  /**
   * "Not applied" speaks for all attempts. "Applied" is kept at the last one that is unresolved;
   * what became of the others stays unknown.
   */
  private static CommonTableExpression<?> settlePermits() {
    Condition isRefuted =
        TRANSITION.output(TransitionSql.EXIT).eq(inline(TransitionSql.text(Decision.NOT_APPLIED)));
    Permit other = PERMIT.as("other");
    Field<Integer> last =
        field(
            select(max(other.LEASE_GENERATION))
                .from(other)
                .where(other.SCOPE_KEY.eq(PERMIT.SCOPE_KEY))
                .and(other.WORK_ID.eq(PERMIT.WORK_ID))
                .and(other.STATE.eq(inline(PermitState.unresolved))));
    return name("settled")
        .as(
            update(PERMIT)
                .set(
                    PERMIT.STATE,
                    when(isRefuted, inline(PermitState.no_effect))
                        .otherwise(inline(PermitState.applied)))
                .set(PERMIT.SETTLED_AT, TRANSITION.output(TransitionSql.NOW))
                .set(PERMIT.CODE, TRANSITION.output(TransitionSql.CODE))
                .set(PERMIT.RESULT, TRANSITION.output(TransitionSql.RESULT))
                .from(TRANSITION.output())
                .where(isScope(PERMIT.SCOPE_KEY, TRANSITION.output(DISPATCH.SCOPE_KEY)))
                .and(PERMIT.WORK_ID.eq(TRANSITION.output(DISPATCH.WORK_ID)))
                .and(PERMIT.STATE.eq(inline(PermitState.unresolved)))
                .and(isRefuted.or(isProven().and(PERMIT.LEASE_GENERATION.eq(last))))
                .returning(PERMIT.WORK_ID));
  }

  /** The permit of an effect whose own was lost with a restored store. */
  private static CommonTableExpression<?> permitByEvidence() {
    return name("made")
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
                            TRANSITION.output(DISPATCH.SCOPE_KEY),
                            TRANSITION.output(DISPATCH.WORK_ID),
                            TRANSITION.output(DISPATCH.LEASE_GENERATION).plus(inline(1)),
                            inline(0),
                            CommandPreambleSql.ACTIVE_EPOCH,
                            inline(PermitState.applied),
                            TRANSITION.output(TransitionSql.NOW),
                            TRANSITION.output(TransitionSql.NOW),
                            TRANSITION.output(TransitionSql.CODE),
                            TRANSITION.output(TransitionSql.RESULT))
                        .from(TRANSITION.output())
                        .where(isProven())
                        .and(
                            notExists(
                                selectOne()
                                    .from(PERMIT)
                                    .where(
                                        PERMIT.SCOPE_KEY.eq(TRANSITION.output(DISPATCH.SCOPE_KEY)))
                                    .and(PERMIT.WORK_ID.eq(TRANSITION.output(DISPATCH.WORK_ID)))
                                    .and(PERMIT.STATE.eq(inline(PermitState.unresolved))))))
                .returning(PERMIT.WORK_ID));
  }

  private static Condition isProven() {
    return TRANSITION.output(TransitionSql.EXIT).eq(inline(TransitionSql.text(Decision.APPLIED)));
  }

  private static Statement keep() {
    Condition waits =
        DISPATCH
            .STATE
            .eq(inline(DispatchState.suspended))
            .and(isInDoubt())
            .and(CONTRACT.PROVIDER_SAFETY.ne(inline(ProviderSafety.manual_resolution)));
    Field<String> next =
        coalesce(DISPATCH.REASON.cast(SQLDataType.CLOB), DISPATCH.STATE.cast(SQLDataType.CLOB));
    CommonTableExpression<?> kept =
        name("kept")
            .as(
                update(DISPATCH)
                    .set(DISPATCH.EPOCH_NO, CommandPreambleSql.ACTIVE_EPOCH)
                    .set(DISPATCH.AMBIGUOUS, field(isInDoubt()))
                    .set(DISPATCH.CANCEL_REQUESTED_AT, cancelRequestedAt())
                    .set(
                        DISPATCH.RECONCILE_AT,
                        when(
                            waits,
                            coalesce(DISPATCH.RECONCILE_AT, ReconciliationSql.FIRST_ASKED_AT)))
                    .set(DISPATCH.REVISION, DISPATCH.REVISION.plus(inline(1)))
                    .from(CONTRACT)
                    .where(CONTRACT.CONTRACT_KEY.eq(DISPATCH.CONTRACT_KEY))
                    .and(isTheirs(DISPATCH.WORK_ID, DISPATCH.SCOPE_KEY))
                    .returning(
                        DISPATCH.SCOPE_KEY,
                        DISPATCH.WORK_ID,
                        DISPATCH.LEASE_GENERATION,
                        next.as(TransitionSql.NEXT),
                        NOW.as(TransitionSql.NOW)));
    return Statement.ofRows(
        with(kept, tell("kept")).select(column("kept", TransitionSql.NEXT)).from(cte("kept")));
  }

  private static CommonTableExpression<?> tell(String decided) {
    return CommandSql.tell(
        decided, column(decided, TransitionSql.NOW), column(decided, TransitionSql.NEXT));
  }

  private static Condition isTheirs(Field<UUID> id, Field<Long> scopeKey) {
    return scopeKey.eq(CommandPreambleSql.SCOPE_KEY).and(id.eq(any(IDS)));
  }

  private static Field<Boolean> isTrue(String name, Condition condition) {
    return field("({0}) is true", SQLDataType.BOOLEAN, condition).as(name);
  }
}
