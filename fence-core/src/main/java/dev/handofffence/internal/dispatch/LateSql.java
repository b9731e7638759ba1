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

import dev.handofffence.generated.enums.PermitState;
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
 * Records an outcome whose claim is no longer current. It adds a history event, and resolves the
 * claim's permit if the outcome says that nothing was sent. The job's state does not change.
 *
 * <p>An outcome that is resent after a lost response is recognized by its permit and not recorded
 * twice.
 */
final class LateSql {

  static final Param<Long> SCOPE_KEY = param("scope_key", SQLDataType.BIGINT);
  static final Param<UUID> WORK_ID = param("work_id", SQLDataType.UUID);
  static final Param<Integer> GENERATION = param("generation", SQLDataType.INTEGER);

  /** The reported code; empty for a success. */
  static final Param<String> REPORTED_CODE = param("code", SQLDataType.VARCHAR);

  /** The permit state that corresponds to the outcome. */
  static final Param<String> REPORTED_STATE = param("permit_state", SQLDataType.VARCHAR);

  /**
   * Whether the provider accepted the request. If so, this statement only checks for a duplicate,
   * because recording the outcome requires the job's locks.
   */
  static final Param<Boolean> WAS_ACCEPTED = param("was_accepted", SQLDataType.BOOLEAN);

  static final Field<Boolean> IS_DUPLICATE = named("is_duplicate", SQLDataType.BOOLEAN);
  static final Field<String> STATE = named("state", SQLDataType.VARCHAR);

  private static final Field<Boolean> IS_CLEARED = named("is_cleared", SQLDataType.BOOLEAN);
  private static final CommonTableExpression<?> OWN_PERMIT = permit();

  /** Returns {@link #IS_DUPLICATE} and {@link #STATE}, or no row if the permit does not exist. */
  static final Statement RECORD_LATE = recordLate();

  private LateSql() {}

  private static Statement recordLate() {
    Field<String> dispatchState =
        field(
            select(
                    coalesce(
                        DISPATCH.REASON.cast(SQLDataType.VARCHAR),
                        DISPATCH.STATE.cast(SQLDataType.VARCHAR)))
                .from(DISPATCH)
                .where(DISPATCH.SCOPE_KEY.eq(SCOPE_KEY))
                .and(DISPATCH.WORK_ID.eq(WORK_ID)));
    Field<String> finalState =
        field(
            select(WORK.FINAL_STATE.cast(SQLDataType.VARCHAR))
                .from(WORK)
                .where(WORK.SCOPE_KEY.eq(SCOPE_KEY))
                .and(WORK.WORK_ID.eq(WORK_ID)));
    return Statement.ofRows(
        with(OWN_PERMIT, settle(), insertEvent())
            .select(
                column(OWN_PERMIT, IS_DUPLICATE),
                coalesce(dispatchState, finalState, inline(TransitionSql.SUCCEEDED)).as(STATE))
            .from(OWN_PERMIT));
  }

  /** Reads the claim's permit without locking it. */
  private static CommonTableExpression<?> permit() {

    Condition isDuplicate =
        coalesce(PERMIT.REPORTED_STATE, PERMIT.STATE)
            .cast(SQLDataType.VARCHAR)
            .eq(REPORTED_STATE)
            .and(coalesce(PERMIT.CODE, inline("")).eq(REPORTED_CODE));
    Condition isCleared =
        PERMIT
            .STATE
            .eq(inline(PermitState.unresolved))
            .and(REPORTED_STATE.eq(inline(PermitState.no_effect.getLiteral())));
    return name("own_permit")
        .asMaterialized(
            select(
                    PERMIT.LEASE_GENERATION,
                    field(isDuplicate).as(IS_DUPLICATE),
                    field(isCleared).as(IS_CLEARED))
                .from(PERMIT)
                .where(PERMIT.SCOPE_KEY.eq(SCOPE_KEY))
                .and(PERMIT.WORK_ID.eq(WORK_ID))
                .and(PERMIT.LEASE_GENERATION.eq(GENERATION))
                .and(PERMIT.LEASE_OWNER.eq(ClaimSql.OWNER))
                .and(StoreSql.epochNo().isNotNull()));
  }

  private static CommonTableExpression<?> settle() {
    return name("settled")
        .as(
            PermitResolutionSql.resolve(inline(PermitState.no_effect), SessionSettings.clock())
                .from(OWN_PERMIT)
                .where(PERMIT.SCOPE_KEY.eq(SCOPE_KEY))
                .and(PERMIT.WORK_ID.eq(WORK_ID))
                .and(PERMIT.LEASE_GENERATION.eq(column(OWN_PERMIT, PERMIT.LEASE_GENERATION)))
                .and(condition(column(OWN_PERMIT, IS_CLEARED)))
                .and(PERMIT.STATE.eq(inline(PermitState.unresolved))) // rechecked after locking
                .returning(PERMIT.WORK_ID));
  }

  private static CommonTableExpression<?> insertEvent() {
    Select<?> earlier =
        selectOne()
            .from(WORK_EVENT)
            .where(WORK_EVENT.SCOPE_KEY.eq(SCOPE_KEY))
            .and(WORK_EVENT.WORK_ID.eq(WORK_ID))
            .and(WORK_EVENT.LEASE_GENERATION.eq(GENERATION))
            .and(WORK_EVENT.EVENT.eq(inline("late_outcome")));
    return name("recorded")
        .as(
            insertInto(
                    WORK_EVENT,
                    WORK_EVENT.SCOPE_KEY,
                    WORK_EVENT.LEASE_GENERATION,
                    WORK_EVENT.WORK_ID,
                    WORK_EVENT.EVENT,
                    WORK_EVENT.CODE)
                .select(
                    select(
                            SCOPE_KEY,
                            column(OWN_PERMIT, PERMIT.LEASE_GENERATION),
                            WORK_ID,
                            inline("late_outcome"),
                            REPORTED_CODE)
                        .from(OWN_PERMIT)
                        .where(condition(column(OWN_PERMIT, IS_DUPLICATE)).not())
                        .andNot(condition(WAS_ACCEPTED))
                        .andNotExists(earlier))
                .returning(WORK_EVENT.WORK_ID));
  }
}
