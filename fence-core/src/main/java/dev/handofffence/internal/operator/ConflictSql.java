package dev.handofffence.internal.operator;

import static dev.handofffence.generated.Tables.CONFLICT;
import static dev.handofffence.generated.Tables.DISPATCH;
import static dev.handofffence.generated.Tables.OPEN_CONFLICT;
import static dev.handofffence.generated.Tables.OUTCOME;
import static dev.handofffence.generated.Tables.WORK_STATE;
import static dev.handofffence.internal.sql.Columns.column;
import static org.jooq.impl.DSL.coalesce;
import static org.jooq.impl.DSL.deleteFrom;
import static org.jooq.impl.DSL.inline;
import static org.jooq.impl.DSL.lateral;
import static org.jooq.impl.DSL.name;
import static org.jooq.impl.DSL.select;
import static org.jooq.impl.DSL.with;

import dev.handofffence.internal.sql.PlannerSql;
import dev.handofffence.internal.sql.Row;
import dev.handofffence.internal.sql.Script;
import dev.handofffence.internal.sql.SessionSettings;
import dev.handofffence.internal.sql.Statement;
import dev.handofffence.internal.store.StoreSql;
import dev.handofffence.operator.WorkConflict;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import java.util.Optional;
import java.util.UUID;
import org.jooq.CommonTableExpression;
import org.jooq.Field;
import org.jooq.Table;
import org.jooq.impl.DSL;
import org.jooq.impl.SQLDataType;

/** Lists and acknowledges conflicts. */
final class ConflictSql {

  private static final int MAX_ROWS = 1_000;

  private static final Table<?> FIRST =
      select(
              OPEN_CONFLICT.SCOPE_KEY,
              OPEN_CONFLICT.WORK_ID,
              OPEN_CONFLICT.ENTRY,
              OPEN_CONFLICT.KIND)
          .from(OPEN_CONFLICT)
          .orderBy(OPEN_CONFLICT.WORK_ID, OPEN_CONFLICT.ENTRY)
          .limit(inline(MAX_ROWS))
          .asTable("oldest");

  static final Statement CONFLICTS = conflicts();

  static final Script LIST = Script.of(setVisibleScopes(), CONFLICTS);

  static final Statement DELETED = delete();

  static final Script ACKNOWLEDGE = Script.of(DELETED);

  private ConflictSql() {}

  private static Statement setVisibleScopes() {
    Field<String> scopes =
        DSL.arrayAggDistinct(column(FIRST, CONFLICT.SCOPE_KEY)).cast(SQLDataType.VARCHAR);
    return Statement.of(
        select(SessionSettings.setLocally(StoreSql.SCOPES, coalesce(scopes, inline(""))))
            .select(PlannerSql.USE_INDEXES)
            .from(FIRST));
  }

  private static Statement conflicts() {
    Field<Long> scopeKey = column(FIRST, CONFLICT.SCOPE_KEY);
    Field<UUID> workId = column(FIRST, CONFLICT.WORK_ID);
    Field<Integer> entry = column(FIRST, CONFLICT.ENTRY);
    Table<?> job =
        WorkViewSql.ofAnyScope(WORK_STATE.SCOPE_KEY.eq(scopeKey).and(WORK_STATE.WORK_ID.eq(workId)))
            .offset(inline(0))
            .asTable("job");
    Table<?> outcome =
        select(OUTCOME.RECORDED_AT, OUTCOME.SOURCE, OUTCOME.REFERENCE, OUTCOME.RESULT)
            .from(OUTCOME)
            .where(OUTCOME.SCOPE_KEY.eq(scopeKey))
            .and(OUTCOME.WORK_ID.eq(workId))
            .and(OUTCOME.ENTRY.eq(entry))
            .offset(inline(0))
            .asTable("reported");
    return Statement.ofRows(
        select(entry, column(FIRST, CONFLICT.KIND))
            .select(outcome.fields())
            .select(job.fields())
            .from(FIRST, lateral(job), lateral(outcome))
            .orderBy(workId, entry));
  }

  private static Statement delete() {
    CommonTableExpression<?> deleted =
        name("deleted")
            .as(
                deleteFrom(CONFLICT)
                    .where(OutcomeSql.isJob(CONFLICT.SCOPE_KEY, CONFLICT.WORK_ID))
                    .and(CONFLICT.ENTRY.eq(OutcomeSql.ENTRY))
                    .returning(
                        CONFLICT.WORK_ID, CONFLICT.KIND, inline(0).as(DISPATCH.LEASE_GENERATION)));
    Field<String> kind = column(deleted, CONFLICT.KIND);
    return Statement.ofRows(
        with(deleted, CommandSql.insertHistory(deleted, SessionSettings.clock(), kind))
            .select(kind)
            .from(deleted));
  }

  static WorkConflict read(Row row) {
    return new WorkConflict(
        WorkViewSql.view(row),
        row.get(CONFLICT.ENTRY),
        WorkConflict.Kind.valueOf(row.get(CONFLICT.KIND).toUpperCase(Locale.ROOT)),
        row.get(OUTCOME.RECORDED_AT),
        row.get(OUTCOME.SOURCE),
        Optional.ofNullable(row.get(OUTCOME.REFERENCE)),
        Optional.ofNullable(row.get(OUTCOME.RESULT))
            .map(bytes -> new String(bytes, StandardCharsets.UTF_8)));
  }
}
