package dev.handofffence.internal.operations.query;

import static dev.handofffence.generated.Tables.DISPATCH;
import static dev.handofffence.generated.Tables.PERMIT;
import static dev.handofffence.generated.Tables.WORK;
import static dev.handofffence.internal.sql.Columns.column;
import static dev.handofffence.internal.sql.Columns.named;
import static dev.handofffence.internal.sql.Columns.sameColumn;
import static org.jooq.impl.DSL.coalesce;
import static org.jooq.impl.DSL.condition;
import static org.jooq.impl.DSL.field;
import static org.jooq.impl.DSL.inline;
import static org.jooq.impl.DSL.lateral;
import static org.jooq.impl.DSL.noCondition;
import static org.jooq.impl.DSL.rowNumber;
import static org.jooq.impl.DSL.select;

import dev.handofffence.generated.enums.DispatchState;
import dev.handofffence.internal.operations.query.SearchSql.Location;
import dev.handofffence.internal.sql.ArrayColumn;
import dev.handofffence.internal.sql.ArrayTable;
import dev.handofffence.internal.sql.Binds;
import dev.handofffence.internal.sql.Row;
import dev.handofffence.internal.sql.Statement;
import dev.handofffence.operator.WorkFilter;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.function.BinaryOperator;
import org.jooq.Condition;
import org.jooq.Field;
import org.jooq.Record3;
import org.jooq.Select;
import org.jooq.Table;
import org.jooq.impl.SQLDataType;

/**
 * Rules out the candidates of a search that cannot have changed in its period. No index orders jobs
 * by that time, because it would slow down every job. But {@link WorkViewSql#CHANGED_AT} is one of
 * a few stored timestamps, and one scan of their tables over a page's range of IDs costs a small
 * part of building each job's view.
 */
final class ChangedJobsSql {

  /**
   * Limits a scan to this many rows for each candidate. The candidates may be a few among many
   * other jobs, and their views are then cheaper than the scan.
   */
  private static final int ROWS_PER_CANDIDATE = 10;

  /** The candidates of one scope, newest first. */
  private record Range(List<Location> jobs) {
    Location newest() {
      return jobs.get(0);
    }

    Location oldest() {
      return jobs.get(jobs.size() - 1);
    }
  }

  private static final ArrayColumn<Range, Long> SCOPE =
      ArrayColumn.of("ranges", "scope_key", SQLDataType.BIGINT, range -> range.newest().scopeKey());
  private static final ArrayColumn<Range, UUID> NEWEST =
      ArrayColumn.of("ranges", "newest", SQLDataType.UUID, range -> range.newest().workId());
  private static final ArrayColumn<Range, UUID> OLDEST =
      ArrayColumn.of("ranges", "oldest", SQLDataType.UUID, range -> range.oldest().workId());
  private static final ArrayColumn<Range, Integer> MAX_ROWS =
      ArrayColumn.of(
          "ranges",
          "max_rows",
          SQLDataType.INTEGER,
          range -> ROWS_PER_CANDIDATE * range.jobs().size());
  private static final ArrayTable<Range> RANGES =
      new ArrayTable<>(List.of(SCOPE, NEWEST, OLDEST, MAX_ROWS));

  private static final Field<UUID> ID = named("work_id", SQLDataType.UUID);
  private static final Field<Boolean> IS_IN_PERIOD = named("is_in_period", SQLDataType.BOOLEAN);

  /** Whether a scan has reached its limit at this row. */
  private static final Field<Boolean> IS_LAST = named("is_last", SQLDataType.BOOLEAN);

  private static final Statement SCAN = scan();

  private ChangedJobsSql() {}

  /**
   * Returns the candidates that may have changed in the filter's period.
   *
   * @param batch one of the {@link Location#batches}, in which each scope's newest job is first
   */
  static List<Location> retain(OperatorContext context, WorkFilter filter, List<Location> batch) {
    List<Range> ranges = Location.byScope(batch).stream().map(Range::new).toList();
    Binds binds = RANGES.bind(SearchSql.bindPeriod(new Binds(), filter), ranges);
    Set<UUID> changed = new HashSet<>();
    Map<Long, UUID> newestUnscanned = new HashMap<>();
    for (Row row : context.queryScopes(Location.scopes(batch), SCAN, binds)) {
      changed.add(row.get(ID));
      if (row.get(IS_LAST)) {
        newestUnscanned.merge(
            row.get(SCOPE.field()), row.get(ID), BinaryOperator.maxBy(Listing.ID_ORDER));
      }
    }
    return batch.stream()
        .filter(
            job -> {
              UUID limit = newestUnscanned.get(job.scopeKey());
              return changed.contains(job.workId())
                  || (limit != null && Listing.ID_ORDER.compare(job.workId(), limit) < 0);
            })
        .toList();
  }

  private static Statement scan() {
    Condition permitChanged =
        SearchSql.isInPeriod(coalesce(PERMIT.RESOLVED_AT, PERMIT.ENDED_AT, PERMIT.GRANTED_AT));
    Condition workChanged = SearchSql.isInPeriod(coalesce(WORK.FINISHED_AT, WORK.ENQUEUED_AT));
    Condition isSuspended = DISPATCH.STATE.eq(inline(DispatchState.suspended));
    Table<?> rows =
        newestRows(WORK, noCondition(), workChanged)
            .unionAll(newestRows(PERMIT, noCondition(), permitChanged))
            .unionAll(newestRows(DISPATCH, isSuspended, SearchSql.isInPeriod(DISPATCH.DUE_AT)))
            .asTable("scanned");
    return Statement.ofRows(
        select(SCOPE.field(), column(rows, ID), column(rows, IS_LAST))
            .from(RANGES.table(), lateral(rows))
            .where(condition(column(rows, IS_IN_PERIOD)).or(column(rows, IS_LAST))));
  }

  private static Select<Record3<UUID, Boolean, Boolean>> newestRows(
      Table<?> table, Condition condition, Condition isInPeriod) {
    Field<UUID> id = sameColumn(table, WORK.WORK_ID);
    Field<Integer> number = rowNumber().over().orderBy(id.desc());
    return select(
            id.as(ID),
            field(isInPeriod).as(IS_IN_PERIOD),
            field(number.eq(MAX_ROWS.field())).as(IS_LAST))
        .from(table)
        .where(sameColumn(table, WORK.SCOPE_KEY).eq(SCOPE.field()))
        .and(id.between(OLDEST.field(), NEWEST.field()))
        .and(condition)
        .orderBy(id.desc())
        .limit(MAX_ROWS.field());
  }
}
