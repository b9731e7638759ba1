package dev.handofffence.internal.dispatch;

import static dev.handofffence.generated.Tables.DISPATCH;
import static dev.handofffence.generated.Tables.PERMIT;
import static dev.handofffence.generated.Tables.WORK;
import static dev.handofffence.generated.Tables.WORK_EVENT;
import static dev.handofffence.internal.sql.Columns.column;
import static dev.handofffence.internal.sql.Columns.named;
import static org.jooq.impl.DSL.coalesce;
import static org.jooq.impl.DSL.condition;
import static org.jooq.impl.DSL.field;
import static org.jooq.impl.DSL.inline;
import static org.jooq.impl.DSL.insertInto;
import static org.jooq.impl.DSL.name;
import static org.jooq.impl.DSL.param;
import static org.jooq.impl.DSL.select;
import static org.jooq.impl.DSL.selectOne;
import static org.jooq.impl.DSL.with;
import static org.jooq.impl.SQLDataType.VARCHAR;

import dev.handofffence.generated.enums.PermitState;
import dev.handofffence.internal.sql.InsertSelect;
import dev.handofffence.internal.sql.JooqCompat;
import dev.handofffence.internal.sql.SessionSettings;
import dev.handofffence.internal.sql.Statement;
import dev.handofffence.internal.store.StoreSql;
import java.util.UUID;
import org.jooq.CommonTableExpression;
import org.jooq.Condition;
import org.jooq.Field;
import org.jooq.Param;
import org.jooq.Select;
import org.jooq.impl.SQLDataType;

/**
 * Records a late outcome, which an attempt reports after it has lost its claim. The statement never
 * changes the job's state. It adds most outcomes to the job's history. It writes nothing for a
 * successful or pending outcome, which the caller records as evidence; see {@link #WAS_ACCEPTED}.
 * If the attempt sent nothing, its permit changes from {@code unresolved} to {@code no_effect}.
 *
 * <p>A worker reports an outcome a second time if the database's response was lost. The second
 * report looks late, because the first one ended the claim. The statement recognizes the duplicate,
 * because the permit already has the reported state and code.
 */
final class LateSql {

  static final Param<Long> SCOPE_KEY = param("scope_key", SQLDataType.BIGINT);
  static final Param<UUID> WORK_ID = param("work_id", SQLDataType.UUID);
  static final Param<Integer> GENERATION = param("generation", SQLDataType.INTEGER);

  /** The reported code; empty if the outcome has no code. */
  static final Param<String> REPORTED_CODE = param("code", VARCHAR);

  /** The permit state that corresponds to the outcome. */
  static final Param<String> REPORTED_STATE = param("permit_state", VARCHAR);

  /**
   * Whether the provider accepted the request. If so, the statement only checks for a duplicate.
   * The caller then locks the job and records the outcome as evidence.
   */
  static final Param<Boolean> WAS_ACCEPTED = param("was_accepted", SQLDataType.BOOLEAN);

  static final Field<Boolean> IS_DUPLICATE = named("is_duplicate", SQLDataType.BOOLEAN);

  /** The job's current state or suspension reason. */
  static final Field<String> STATE = named("state", VARCHAR);

  private static final Field<Boolean> RESOLVES_PERMIT =
      named("resolves_permit", SQLDataType.BOOLEAN);
  private static final CommonTableExpression<?> OWN_PERMIT = permit();

  /** Returns {@link #IS_DUPLICATE} and {@link #STATE}, or no row if the permit does not exist. */
  static final Statement RECORD_LATE = recordLate();

  private LateSql() {}

  private static Condition isJob(Field<Long> scopeKey, Field<UUID> workId) {
    return scopeKey.eq(SCOPE_KEY).and(workId.eq(WORK_ID));
  }

  private static Statement recordLate() {
    Field<String> dispatchState =
        field(
            select(coalesce(DISPATCH.REASON.cast(VARCHAR), DISPATCH.STATE.cast(VARCHAR)))
                .from(DISPATCH)
                .where(isJob(DISPATCH.SCOPE_KEY, DISPATCH.WORK_ID)));
    Field<String> finalState =
        field(
            select(WORK.FINAL_STATE.cast(VARCHAR))
                .from(WORK)
                .where(isJob(WORK.SCOPE_KEY, WORK.WORK_ID)));
    return Statement.ofRows(
        with(OWN_PERMIT, resolvePermit(), insertEvent())
            .select(
                column(OWN_PERMIT, IS_DUPLICATE),
                coalesce(dispatchState, finalState, inline(TransitionSql.SUCCEEDED)).as(STATE))
            .from(OWN_PERMIT));
  }

  /** Reads the claim's permit without locking it. */
  private static CommonTableExpression<?> permit() {
    Condition isDuplicate =
        coalesce(PERMIT.REPORTED_STATE, PERMIT.STATE)
            .cast(VARCHAR)
            .eq(REPORTED_STATE)
            .and(coalesce(PERMIT.CODE, inline("")).eq(REPORTED_CODE));
    Condition resolvesPermit =
        PERMIT
            .STATE
            .eq(inline(PermitState.unresolved))
            .and(REPORTED_STATE.eq(inline(PermitState.no_effect.getLiteral())));
    return name("own_permit")
        .asMaterialized(
            select(
                    PERMIT.LEASE_GENERATION,
                    field(isDuplicate).as(IS_DUPLICATE),
                    field(resolvesPermit).as(RESOLVES_PERMIT))
                .from(PERMIT)
                .where(isJob(PERMIT.SCOPE_KEY, PERMIT.WORK_ID))
                .and(PERMIT.LEASE_GENERATION.eq(GENERATION))
                .and(PERMIT.LEASE_OWNER.eq(ClaimSql.OWNER))
                .and(StoreSql.epochNo().isNotNull()));
  }

  private static CommonTableExpression<?> resolvePermit() {
    return name("settled")
        .as(
            PermitResolutionSql.resolve(inline(PermitState.no_effect), SessionSettings.clock())
                .from(OWN_PERMIT)
                .where(isJob(PERMIT.SCOPE_KEY, PERMIT.WORK_ID))
                .and(PERMIT.LEASE_GENERATION.eq(column(OWN_PERMIT, PERMIT.LEASE_GENERATION)))
                .and(condition(column(OWN_PERMIT, RESOLVES_PERMIT)))
                .and(PERMIT.STATE.eq(inline(PermitState.unresolved))) // rechecked after locking
                .returning(PERMIT.WORK_ID));
  }

  private static CommonTableExpression<?> insertEvent() {
    Select<?> earlier =
        selectOne()
            .from(WORK_EVENT)
            .where(isJob(WORK_EVENT.SCOPE_KEY, WORK_EVENT.WORK_ID))
            .and(WORK_EVENT.LEASE_GENERATION.eq(GENERATION))
            .and(WORK_EVENT.EVENT.eq(inline("late_outcome")));
    return name("recorded")
        .as(
            new InsertSelect()
                .set(WORK_EVENT.SCOPE_KEY, SCOPE_KEY)
                .set(WORK_EVENT.LEASE_GENERATION, column(OWN_PERMIT, PERMIT.LEASE_GENERATION))
                .set(WORK_EVENT.WORK_ID, WORK_ID)
                .set(WORK_EVENT.EVENT, inline("late_outcome"))
                .set(WORK_EVENT.CODE, REPORTED_CODE)
                .build(
                    insertInto(WORK_EVENT),
                    select ->
                        select
                            .from(OWN_PERMIT)
                            .where(condition(column(OWN_PERMIT, IS_DUPLICATE)).not())
                            .andNot(condition(WAS_ACCEPTED))
                            .and(JooqCompat.notExists(earlier)))
                .returning(WORK_EVENT.WORK_ID));
  }
}
