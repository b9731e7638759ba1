package dev.handofffence.internal.dispatch;

import static dev.handofffence.generated.Tables.DISPATCH;
import static dev.handofffence.generated.Tables.PERMIT;
import static dev.handofffence.generated.Tables.WORK;
import static dev.handofffence.generated.Tables.WORK_EVENT;
import static dev.handofffence.internal.sql.Columns.column;
import static dev.handofffence.internal.sql.Columns.cte;
import static org.jooq.impl.DSL.coalesce;
import static org.jooq.impl.DSL.condition;
import static org.jooq.impl.DSL.field;
import static org.jooq.impl.DSL.inline;
import static org.jooq.impl.DSL.insertInto;
import static org.jooq.impl.DSL.name;
import static org.jooq.impl.DSL.param;
import static org.jooq.impl.DSL.select;
import static org.jooq.impl.DSL.update;
import static org.jooq.impl.DSL.when;
import static org.jooq.impl.DSL.with;

import dev.handofffence.generated.enums.PermitState;
import dev.handofffence.internal.sql.SessionSettings;
import dev.handofffence.internal.sql.Statement;
import dev.handofffence.internal.store.StoreSql;
import java.util.UUID;
import org.jooq.CommonTableExpression;
import org.jooq.Condition;
import org.jooq.Field;
import org.jooq.impl.SQLDataType;

/**
 * Keeps a report whose claim is no longer current. It changes nothing but the history, and the
 * claim's own permit, when that was unresolved and the report says that nothing was sent.
 *
 * <p>A report that was recorded before, and whose answer was lost, is known by what it left on the
 * permit. It is answered, and not recorded again.
 */
final class LateSql {

  static final String SCOPE_KEY = "scope_key";
  static final String WORK_ID = "work_id";
  static final String GENERATION = "generation";
  static final String OWNER = "owner";

  /** Empty for a success, which has none. */
  static final String CODE = "code";

  /** The state that the report gives its permit. */
  static final String TOLD = "told";

  private static final Field<Long> SCOPE = param(SCOPE_KEY, SQLDataType.BIGINT);
  private static final Field<UUID> WORK_KEY = param(WORK_ID, SQLDataType.UUID);
  private static final Field<String> REPORTED_CODE = param(CODE, SQLDataType.VARCHAR);
  private static final Field<Boolean> IS_REPEATED = field(name("is_repeated"), SQLDataType.BOOLEAN);

  /**
   * Returns whether the report was recorded before, and the state of the Work. No permit: no row.
   */
  static final Statement KEEP = keep();

  private LateSql() {}

  private static Statement keep() {
    Field<String> ofDispatch =
        field(
            select(DISPATCH.STATE.cast(SQLDataType.VARCHAR))
                .from(DISPATCH)
                .where(DISPATCH.SCOPE_KEY.eq(SCOPE))
                .and(DISPATCH.WORK_ID.eq(WORK_KEY)));
    Field<String> ofWork =
        field(
            select(WORK.FINAL_STATE.cast(SQLDataType.VARCHAR))
                .from(WORK)
                .where(WORK.SCOPE_KEY.eq(SCOPE))
                .and(WORK.WORK_ID.eq(WORK_KEY)));
    return Statement.ofRows(
        with(permit(), settle(), record())
            .select(
                column("own", IS_REPEATED),
                coalesce(ofDispatch, ofWork, inline(TransitionSql.SUCCEEDED)))
            .from(cte("own")));
  }

  /** Locks nothing: only a handoff locks a permit without writing it, which proves its commit. */
  private static CommonTableExpression<?> permit() {
    Field<String> told = param(TOLD, SQLDataType.VARCHAR);
    Condition isRepeated =
        PERMIT
            .STATE
            .cast(SQLDataType.VARCHAR)
            .eq(told)
            .and(coalesce(PERMIT.CODE, inline("")).eq(REPORTED_CODE))
            .or(
                told.eq(inline(PermitState.applied.getLiteral()))
                    .and(
                        coalesce(PERMIT.CODE, inline(""))
                            .eq(inline(TransitionSql.SUCCEEDED_TOO_LATE))));
    Condition isCleared =
        PERMIT
            .STATE
            .eq(inline(PermitState.unresolved))
            .and(told.eq(inline(PermitState.no_effect.getLiteral())));
    return name("own")
        .asMaterialized(
            select(
                    PERMIT.LEASE_GENERATION,
                    field(isRepeated).as(IS_REPEATED),
                    field(isCleared).as("is_cleared"))
                .from(PERMIT)
                .where(PERMIT.SCOPE_KEY.eq(SCOPE))
                .and(PERMIT.WORK_ID.eq(WORK_KEY))
                .and(PERMIT.LEASE_GENERATION.eq(param(GENERATION, SQLDataType.INTEGER)))
                .and(PERMIT.LEASE_OWNER.eq(param(OWNER, SQLDataType.UUID)))
                .and(StoreSql.epochNo().isNotNull()));
  }

  private static CommonTableExpression<?> settle() {
    return name("settled")
        .as(
            update(PERMIT)
                .set(PERMIT.STATE, inline(PermitState.no_effect))
                .set(PERMIT.SETTLED_AT, SessionSettings.clock())
                .set(PERMIT.CODE, REPORTED_CODE)
                .from(cte("own"))
                .where(PERMIT.SCOPE_KEY.eq(SCOPE))
                .and(PERMIT.WORK_ID.eq(WORK_KEY))
                .and(PERMIT.LEASE_GENERATION.eq(column("own", PERMIT.LEASE_GENERATION)))
                .and(condition(field(name("own", "is_cleared"), SQLDataType.BOOLEAN)))
                .and(PERMIT.STATE.eq(inline(PermitState.unresolved))) // judged on the locked row
                .returning(PERMIT.WORK_ID));
  }

  private static CommonTableExpression<?> record() {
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
                            SCOPE,
                            column("own", PERMIT.LEASE_GENERATION),
                            WORK_KEY,
                            inline("quarantined"),
                            when(REPORTED_CODE.eq(inline("")), inline(TransitionSql.SUCCEEDED))
                                .otherwise(REPORTED_CODE))
                        .from(cte("own"))
                        .where(condition(column("own", IS_REPEATED)).not()))
                .returning(WORK_EVENT.WORK_ID));
  }
}
