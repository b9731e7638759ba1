package dev.handofffence.internal.operations.query;

import static dev.handofffence.generated.Tables.PERMIT;
import static dev.handofffence.generated.Tables.WORK;
import static dev.handofffence.internal.sql.Columns.named;
import static dev.handofffence.internal.store.ScopedSql.isSameJob;
import static org.jooq.impl.DSL.field;
import static org.jooq.impl.DSL.inline;
import static org.jooq.impl.DSL.lateral;
import static org.jooq.impl.DSL.select;
import static org.jooq.impl.DSL.selectOne;

import dev.handofffence.generated.enums.FinalState;
import dev.handofffence.internal.operations.query.SearchSql.Candidates;
import dev.handofffence.internal.operations.query.SearchSql.Location;
import dev.handofffence.internal.operations.view.Views;
import dev.handofffence.internal.sql.Binds;
import dev.handofffence.internal.sql.Conditions;
import dev.handofffence.internal.sql.Row;
import dev.handofffence.internal.sql.Statement;
import dev.handofffence.internal.validation.Arguments;
import dev.handofffence.operator.WorkFilter;
import dev.handofffence.tools.RecentFailures;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.jooq.Field;
import org.jooq.Table;
import org.jooq.impl.SQLDataType;

/**
 * Reads {@link RecentFailures}. It examines the same candidates as a {@link Listing} of failed
 * jobs, but builds no views, which cost about a hundred buffers each.
 */
public final class FailureSql {

  private static final Field<Boolean> HAS_ATTEMPT = named("has_attempt", SQLDataType.BOOLEAN);

  private static final Statement IN_RANGES = inRanges();

  private FailureSql() {}

  /** Applies only the filter's contract and period. */
  public static RecentFailures read(OperatorContext context, WorkFilter filter, int limit) {
    Arguments.between("limit", limit, 1, OperatorContext.MAX_ROWS);
    context.verifyStore();
    Optional<List<Long>> scopes = LocateSql.fewScopes(context);
    int remaining = scopes.map(Listing::scanLimit).orElse(Listing.SCAN_LIMIT);
    List<RecentFailures.Job> found = new ArrayList<>();
    UUID cursor = Search.FIRST_CURSOR;
    // One job more than the limit shows that there are more. Each page allows for four times as
    // many candidates per missing job as the last.
    for (int perJob = 1; remaining > 0; perJob = Math.min(4 * perJob, Listing.MAX_PAGE_SIZE)) {
      int missing = limit + 1 - found.size();
      int size = Math.min(missing * perJob, Math.min(Listing.MAX_PAGE_SIZE, remaining));
      List<Location> page =
          scopes.isPresent()
              ? LocateSql.inScopes(
                  context, filter, scopes.get(), Candidates.FAILED_OR_CANCELED, cursor, size)
              : LocateSql.locate(context, filter, Candidates.FAILED_OR_CANCELED, cursor, size);
      for (List<Location> batch : Location.batches(page)) {
        Binds binds =
            PrefilterSql.bindRanges(
                SearchSql.binds(context, filter).set(SearchSql.PAGE_SIZE, missing), batch);
        context
            .queryScopes(Location.scopes(batch), IN_RANGES, binds)
            .forEach(row -> found.add(job(row)));
      }
      if (found.size() > limit) {
        return new Views.RecentFailures(found.subList(0, limit), false);
      } else if (page.size() < size) {
        return new Views.RecentFailures(found, true);
      }
      cursor = page.getLast().workId();
      remaining -= size;
    }
    return new Views.RecentFailures(found, false);
  }

  private static RecentFailures.Job job(Row row) {
    return new Views.RecentFailures.Job(
        row.get(WORK.CONTRACT_NAME),
        Optional.ofNullable(row.get(WORK.CODE)),
        row.get(WORK.FINISHED_AT),
        row.get(HAS_ATTEMPT));
  }

  private static Statement inRanges() {
    var attempts =
        selectOne().from(PERMIT).where(isSameJob(PERMIT, WORK)).and(PERMIT.ATTEMPT.gt(inline(0)));
    Table<?> jobs =
        select(
                WORK.CONTRACT_NAME,
                WORK.CODE,
                WORK.FINISHED_AT,
                field(Conditions.findsRow(attempts)).as(HAS_ATTEMPT))
            .from(WORK)
            .where(PrefilterSql.isInRange(WORK))
            .and(WORK.FINAL_STATE.eq(inline(FinalState.failed)))
            .and(WORK.PAYLOAD.isNotNull())
            .and(SearchSql.isInPeriod(WORK.FINISHED_AT))
            .and(SearchSql.matchesIfSet(SearchSql.CONTRACT_NAME, WORK.CONTRACT_NAME))
            .orderBy(WORK.WORK_ID.desc())
            .limit(SearchSql.PAGE_SIZE)
            .asTable("failed");
    return Statement.ofRows(select(jobs.fields()).from(PrefilterSql.RANGES.table(), lateral(jobs)));
  }
}
