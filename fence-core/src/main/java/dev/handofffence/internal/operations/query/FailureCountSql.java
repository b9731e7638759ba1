package dev.handofffence.internal.operations.query;

import static dev.handofffence.generated.Tables.WORK;
import static dev.handofffence.internal.sql.Columns.column;
import static dev.handofffence.internal.store.ScopedSql.BATCH_SCOPES;
import static dev.handofffence.internal.store.ScopedSql.BATCH_SCOPE_KEY;
import static dev.handofffence.internal.store.ScopedSql.ROW_COUNT;
import static org.jooq.impl.DSL.inline;
import static org.jooq.impl.DSL.lateral;
import static org.jooq.impl.DSL.param;
import static org.jooq.impl.DSL.select;

import dev.handofffence.internal.sql.Binds;
import dev.handofffence.internal.sql.Statement;
import dev.handofffence.operator.WorkFilter;
import java.time.Instant;
import java.util.Map;
import java.util.stream.Collectors;
import org.jooq.Field;
import org.jooq.Param;
import org.jooq.Table;
import org.jooq.impl.SQLDataType;

/** Counts the jobs that have failed since a time, from the index of the unsuccessful jobs. */
public final class FailureCountSql {

  private static final Param<Instant> SINCE = param("failed_since", SQLDataType.INSTANT);

  private static final Statement COUNT = count();

  private FailureCountSql() {}

  public static Map<String, Long> byContract(OperatorContext context, Instant since) {
    context.verifyStore();
    return context
        .queryScopes(context.scopeKeys(WorkFilter.all()), COUNT, new Binds().set(SINCE, since))
        .stream()
        .collect(
            Collectors.toUnmodifiableMap(
                row -> row.get(WORK.CONTRACT_NAME), row -> row.get(ROW_COUNT), Long::sum));
  }

  private static Statement count() {
    Table<?> unsuccessful =
        select(WORK.CONTRACT_NAME, WORK.FINAL_STATE, WORK.FINISHED_AT)
            .from(WORK)
            .where(WORK.SCOPE_KEY.eq(BATCH_SCOPE_KEY))
            .and(WORK.FINAL_STATE.isNotNull())
            .and(WORK.PAYLOAD.isNotNull())
            .offset(inline(0)) // runs this subquery once per scope
            .asTable("unsuccessful");
    Field<String> contract = column(unsuccessful, WORK.CONTRACT_NAME);
    return Statement.ofRows(
        select(contract, ROW_COUNT)
            .from(BATCH_SCOPES, lateral(unsuccessful))
            .where(
                column(unsuccessful, WORK.FINAL_STATE).cast(SQLDataType.CLOB).eq(inline("failed")))
            .and(column(unsuccessful, WORK.FINISHED_AT).ge(SINCE))
            .groupBy(contract));
  }
}
