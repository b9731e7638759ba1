package dev.handofffence.internal.operations.admin;

import static dev.handofffence.generated.Tables.DISPATCH;
import static dev.handofffence.generated.Tables.WORK;
import static dev.handofffence.generated.Tables.WORK_HISTORY;
import static dev.handofffence.internal.sql.Conditions.isNotTrue;
import static dev.handofffence.internal.sql.Conditions.isTrue;
import static dev.handofffence.internal.store.ScopedSql.ROW_LIMIT;
import static dev.handofffence.internal.store.ScopedSql.SCOPE_KEY;
import static dev.handofffence.internal.store.ScopedSql.WORK_ID;
import static dev.handofffence.internal.store.ScopedSql.isJob;
import static org.jooq.impl.DSL.condition;
import static org.jooq.impl.DSL.field;
import static org.jooq.impl.DSL.inline;
import static org.jooq.impl.DSL.max;
import static org.jooq.impl.DSL.select;
import static org.jooq.impl.DSL.selectOne;
import static org.jooq.impl.DSL.when;

import dev.handofffence.internal.sql.ArrayColumn;
import dev.handofffence.internal.sql.ArrayTable;
import dev.handofffence.internal.sql.Row;
import dev.handofffence.internal.sql.Statement;
import java.time.Instant;
import java.util.List;
import java.util.UUID;
import org.jooq.Condition;
import org.jooq.Field;
import org.jooq.Table;
import org.jooq.impl.SQLDataType;

/** The queries of {@link CopyComparison}. */
final class CopyComparisonSql {

  /** Identifies the server process and the database. */
  static final Statement DATABASE =
      CatalogSql.textQuery(
          "select extract(epoch from pg_postmaster_start_time()) || ' ' || current_database()");

  /** The time of the job's latest history entry, among those that never change. */
  private static final Field<Instant> CHANGED_AT =
      field(
              select(max(WORK_HISTORY.RECORDED_AT))
                  .from(WORK_HISTORY)
                  .where(isJob(WORK_HISTORY, SCOPE_KEY, WORK.WORK_ID))
                  .and(WORK_HISTORY.STEP.le(inline(3))))
          .as("changed_at");

  /** Reads a page of a scope's jobs. */
  static final Statement PAGE =
      Statement.ofRows(
          select(WORK.WORK_ID, WORK.CONTRACT_NAME, WORK.IDEMPOTENCY_KEY, CHANGED_AT)
              .from(WORK)
              .where(WORK.SCOPE_KEY.eq(SCOPE_KEY))
              .and(WORK.WORK_ID.gt(WORK_ID))
              .orderBy(WORK.WORK_ID)
              .limit(ROW_LIMIT));

  private static final ArrayColumn<Row, UUID> JOB_ID =
      ArrayColumn.of("job", "work_id", SQLDataType.UUID, row -> row.get(WORK.WORK_ID));
  private static final ArrayColumn<Row, Instant> JOB_CHANGED_AT =
      ArrayColumn.of("job", "changed_at", SQLDataType.INSTANT, row -> row.get(CHANGED_AT));

  /** The rows of {@link #PAGE} in one copy, as a table for the other. */
  static final ArrayTable<Row> JOBS = new ArrayTable<>(List.of(JOB_ID, JOB_CHANGED_AT));

  /**
   * Finds the {@link #JOBS} that are missing here, or lack their latest entry without having been
   * purged. A job without an entry is a tombstone, and must have finished here too.
   */
  static final Statement MISSING = missing();

  private CopyComparisonSql() {}

  private static Statement missing() {
    Field<Boolean> isPurged =
        field(select(field(WORK.PAYLOAD.isNull())).from(WORK).where(isGivenJob(WORK)));
    Condition isUnfinished =
        field(selectOne().from(DISPATCH).where(isGivenJob(DISPATCH))).isNotNull();
    Condition lacksEntry =
        field(
                selectOne()
                    .from(WORK_HISTORY)
                    .where(isGivenJob(WORK_HISTORY))
                    .and(isTrue(WORK_HISTORY.RECORDED_AT.eq(JOB_CHANGED_AT.field())))
                    .limit(inline(1)))
            .isNull();
    Condition isBehind =
        condition(
            when(JOB_CHANGED_AT.field().isNull(), field(isUnfinished))
                .otherwise(field(lacksEntry)));
    return Statement.ofRows(
        select(JOBS.ordinality())
            .from(JOBS.table())
            .where(isNotTrue(condition(isPurged).or(isBehind.not().and(isPurged.isNotNull())))));
  }

  private static Condition isGivenJob(Table<?> table) {
    return isJob(table, SCOPE_KEY, JOB_ID.field());
  }
}
