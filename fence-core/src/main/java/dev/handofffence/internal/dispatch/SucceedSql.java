package dev.handofffence.internal.dispatch;

import static dev.handofffence.generated.Tables.DISPATCH;
import static dev.handofffence.generated.Tables.PERMIT;
import static dev.handofffence.internal.sql.Columns.column;
import static dev.handofffence.internal.sql.Columns.isScope;
import static dev.handofffence.internal.sql.Conditions.isNotTrue;
import static org.jooq.impl.DSL.condition;
import static org.jooq.impl.DSL.deleteFrom;
import static org.jooq.impl.DSL.inline;
import static org.jooq.impl.DSL.lateral;
import static org.jooq.impl.DSL.name;
import static org.jooq.impl.DSL.select;
import static org.jooq.impl.DSL.update;
import static org.jooq.impl.DSL.with;

import dev.handofffence.generated.enums.PermitState;
import dev.handofffence.generated.tables.Dispatch;
import dev.handofffence.internal.sql.ArrayColumn;
import dev.handofffence.internal.sql.SessionSettings;
import dev.handofffence.internal.sql.Statement;
import java.util.List;
import org.jooq.CommonTableExpression;
import org.jooq.Field;
import org.jooq.Table;
import org.jooq.impl.SQLDataType;

/**
 * The fast path for successful attempts: deletes the dispatch row and stores the result in the
 * permit, without locking or updating the work row.
 *
 * <p>It skips locked rows, such as that of an open handoff, and jobs with a stored outcome. {@link
 * SettleSql} handles those.
 */
final class SucceedSql {

  private static final ArrayColumn<AttemptOutcome, byte[]> RESULT =
      ArrayColumn.of("success", "result", SQLDataType.BLOB, AttemptOutcome::result);

  static final LeaseBatchSql<AttemptOutcome> SUCCESSES =
      new LeaseBatchSql<>("success", AttemptOutcome::claim, List.of(RESULT));

  private static final Field<Long> ORDINALITY = SUCCESSES.rows.ordinality();
  private static final CommonTableExpression<?> DELETED = deleteDispatch();

  /** Returns the ordinality of each recorded success. */
  static final Statement SUCCEED =
      Statement.ofRows(with(DELETED, settle()).select(column(DELETED, ORDINALITY)).from(DELETED));

  private SucceedSql() {}

  private static CommonTableExpression<?> deleteDispatch() {
    Dispatch r = DISPATCH.as("r");
    Table<?> row =
        select(r.SCOPE_KEY, r.WORK_ID)
            .from(r)
            .where(SUCCESSES.matches(r, LeaseBatchSql.isOwned(r)))
            .and(isNotTrue(condition(r.HAS_OUTCOME)))
            .forUpdate()
            .skipLocked()
            .asTable("r");
    Table<?> locked =
        select(
                column(row, DISPATCH.SCOPE_KEY),
                column(row, DISPATCH.WORK_ID),
                RESULT.field(),
                ORDINALITY)
            .from(SUCCESSES.rows.table(), lateral(row))
            .asTable("locked");
    return name("deleted")
        .as(
            deleteFrom(DISPATCH)
                .using(locked)
                .where(isScope(DISPATCH.SCOPE_KEY, column(locked, DISPATCH.SCOPE_KEY)))
                .and(DISPATCH.WORK_ID.eq(column(locked, DISPATCH.WORK_ID)))
                .returning(
                    DISPATCH.SCOPE_KEY,
                    DISPATCH.WORK_ID,
                    DISPATCH.LEASE_GENERATION,
                    column(locked, RESULT.field()),
                    column(locked, ORDINALITY)));
  }

  private static CommonTableExpression<?> settle() {
    return name("settled")
        .as(
            update(PERMIT)
                .set(PERMIT.STATE, inline(PermitState.applied))
                .set(PERMIT.SETTLED_AT, SessionSettings.clock())
                .set(PERMIT.RESULT, column(DELETED, RESULT.field()))
                .from(DELETED)
                .where(isScope(PERMIT.SCOPE_KEY, column(DELETED, DISPATCH.SCOPE_KEY)))
                .and(PERMIT.WORK_ID.eq(column(DELETED, DISPATCH.WORK_ID)))
                .and(PERMIT.LEASE_GENERATION.eq(column(DELETED, DISPATCH.LEASE_GENERATION)))
                .returning(PERMIT.WORK_ID));
  }
}
