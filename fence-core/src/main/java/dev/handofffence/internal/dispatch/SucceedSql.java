package dev.handofffence.internal.dispatch;

import static dev.handofffence.generated.Tables.DISPATCH;
import static dev.handofffence.generated.Tables.PERMIT;
import static dev.handofffence.internal.sql.Columns.column;
import static dev.handofffence.internal.sql.Columns.cte;
import static dev.handofffence.internal.sql.Columns.isScope;
import static org.jooq.impl.DSL.deleteFrom;
import static org.jooq.impl.DSL.field;
import static org.jooq.impl.DSL.inline;
import static org.jooq.impl.DSL.lateral;
import static org.jooq.impl.DSL.name;
import static org.jooq.impl.DSL.param;
import static org.jooq.impl.DSL.select;
import static org.jooq.impl.DSL.update;
import static org.jooq.impl.DSL.with;

import dev.handofffence.generated.enums.DispatchState;
import dev.handofffence.generated.enums.PermitState;
import dev.handofffence.generated.tables.Dispatch;
import dev.handofffence.internal.sql.GivenRows;
import dev.handofffence.internal.sql.SessionSettings;
import dev.handofffence.internal.sql.Statement;
import dev.handofffence.internal.store.StoreSql;
import java.util.UUID;
import org.jooq.CommonTableExpression;
import org.jooq.Field;
import org.jooq.Param;
import org.jooq.Table;
import org.jooq.impl.SQLDataType;

/**
 * Ends claims whose effect happened, the end of nearly every Work: the dispatch row goes and the
 * permit tells the rest. Neither locks nor writes the Work.
 *
 * <p>It passes over locked rows, such as that of a handoff which is still open, and over what
 * {@link TransitionSql} must judge: a success after the deadline.
 */
final class SucceedSql {

  private static final Param<Long[]> SCOPE_KEYS =
      GivenRows.array("succeeded_scopes", SQLDataType.BIGINT);
  private static final Param<UUID[]> WORK_IDS =
      GivenRows.array("succeeded_works", SQLDataType.UUID);
  private static final Param<Integer[]> GENERATIONS =
      GivenRows.array("succeeded_generations", SQLDataType.INTEGER);
  private static final Param<byte[][]> RESULTS =
      GivenRows.array("succeeded_results", SQLDataType.BLOB);
  private static final GivenRows GIVEN =
      GivenRows.of("given", SCOPE_KEYS, WORK_IDS, GENERATIONS, RESULTS);

  private static final Field<Long> NUMBER = field(name("number"), SQLDataType.BIGINT);
  private static final Field<byte[]> RESULT = field(name("result"), SQLDataType.BLOB);

  /** Returns the numbers of the claims that were ended. */
  static final Statement SUCCEED =
      Statement.ofRows(with(end(), settle()).select(column("ended", NUMBER)).from(cte("ended")));

  private SucceedSql() {}

  private static CommonTableExpression<?> end() {
    Dispatch r = DISPATCH.as("r");
    Table<?> row =
        select(r.SCOPE_KEY, r.WORK_ID)
            .from(r)
            .where(r.SCOPE_KEY.eq(GIVEN.column(SCOPE_KEYS)))
            .and(r.WORK_ID.eq(GIVEN.column(WORK_IDS)))
            .and(r.LEASE_GENERATION.eq(GIVEN.column(GENERATIONS)))
            .and(r.EPOCH_NO.eq(StoreSql.epochNo()))
            // Keeps the server from looking among all leases: it finds the row by its key.
            .and(
                "({0}) is true",
                r.STATE
                    .eq(inline(DispatchState.leased))
                    .and(r.LEASE_OWNER.eq(param("owner", SQLDataType.UUID))))
            .and("({0} <= {1}) is not true", r.DEADLINE_AT, SessionSettings.clock())
            .forUpdate()
            .skipLocked()
            .asTable("r");
    Table<?> held =
        select(
                column("r", DISPATCH.SCOPE_KEY),
                column("r", DISPATCH.WORK_ID),
                GIVEN.column(RESULTS).as(RESULT),
                GIVEN.number())
            .from(GIVEN.table(), lateral(row))
            .asTable("held");
    return name("ended")
        .as(
            deleteFrom(DISPATCH)
                .using(held)
                .where(isScope(DISPATCH.SCOPE_KEY, column("held", DISPATCH.SCOPE_KEY)))
                .and(DISPATCH.WORK_ID.eq(column("held", DISPATCH.WORK_ID)))
                .returning(
                    DISPATCH.SCOPE_KEY,
                    DISPATCH.WORK_ID,
                    DISPATCH.LEASE_GENERATION,
                    column("held", RESULT),
                    column("held", NUMBER)));
  }

  private static CommonTableExpression<?> settle() {
    return name("settled")
        .as(
            update(PERMIT)
                .set(PERMIT.STATE, inline(PermitState.applied))
                .set(PERMIT.SETTLED_AT, SessionSettings.clock())
                .set(PERMIT.RESULT, column("ended", RESULT))
                .from(cte("ended"))
                .where(isScope(PERMIT.SCOPE_KEY, column("ended", DISPATCH.SCOPE_KEY)))
                .and(PERMIT.WORK_ID.eq(column("ended", DISPATCH.WORK_ID)))
                .and(PERMIT.LEASE_GENERATION.eq(column("ended", DISPATCH.LEASE_GENERATION)))
                .returning(PERMIT.WORK_ID));
  }
}
