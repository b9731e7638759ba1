package dev.handofffence.internal.operations.query;

import static dev.handofffence.generated.Tables.CONTRACT;
import static dev.handofffence.generated.Tables.DISPATCH;
import static dev.handofffence.generated.Tables.FINISHED_WORK;
import static dev.handofffence.generated.Tables.PERMIT;
import static dev.handofffence.generated.Tables.UNFINISHED_WORK;
import static dev.handofffence.generated.Tables.WORK;
import static dev.handofffence.internal.sql.Columns.column;
import static dev.handofffence.internal.sql.Columns.named;
import static dev.handofffence.internal.sql.Columns.sameColumn;
import static org.jooq.impl.DSL.any;
import static org.jooq.impl.DSL.array;
import static org.jooq.impl.DSL.coalesce;
import static org.jooq.impl.DSL.condition;
import static org.jooq.impl.DSL.field;
import static org.jooq.impl.DSL.inline;
import static org.jooq.impl.DSL.lateral;
import static org.jooq.impl.DSL.noCondition;
import static org.jooq.impl.DSL.param;
import static org.jooq.impl.DSL.rowNumber;
import static org.jooq.impl.DSL.select;
import static org.jooq.impl.DSL.when;

import dev.handofffence.generated.enums.DispatchState;
import dev.handofffence.internal.operations.query.SearchSql.Candidates;
import dev.handofffence.internal.operations.query.SearchSql.Location;
import dev.handofffence.internal.sql.ArrayColumn;
import dev.handofffence.internal.sql.ArrayTable;
import dev.handofffence.internal.sql.Binds;
import dev.handofffence.internal.sql.Conditions;
import dev.handofffence.internal.sql.Row;
import dev.handofffence.internal.sql.Statement;
import dev.handofffence.operator.WorkFilter;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.function.BinaryOperator;
import org.jooq.Condition;
import org.jooq.Field;
import org.jooq.Param;
import org.jooq.Record2;
import org.jooq.Record4;
import org.jooq.Select;
import org.jooq.Table;
import org.jooq.impl.SQLDataType;

/**
 * Rules out the candidates of a search that cannot match, before their views are built. No index
 * has a job's status, code or {@link WorkViewSql#CHANGED_AT}, because it would slow down every job.
 * But each comes from a few stored values, and one scan of their tables over a page's range of IDs
 * costs a small part of building each job's view.
 */
final class PrefilterSql {

  /**
   * Limits a scan to this many rows for each candidate. The candidates may be a few among many
   * other jobs, and their views are then cheaper than the scan.
   */
  private static final int ROWS_PER_CANDIDATE = 10;

  /** The candidates of one scope, newest first. */
  record Range(List<Location> jobs) {
    Location newest() {
      return jobs.get(0);
    }

    Location oldest() {
      return jobs.getLast();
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
  static final ArrayTable<Range> RANGES =
      new ArrayTable<>(List.of(SCOPE, NEWEST, OLDEST, MAX_ROWS));

  private static final Field<UUID> ID = named("work_id", SQLDataType.UUID);
  private static final Field<Boolean> IS_IN_PERIOD = named("is_in_period", SQLDataType.BOOLEAN);

  private static final Field<Boolean> HAS_CODE = named("has_code", SQLDataType.BOOLEAN);
  private static final Field<Boolean> MAY_MATCH = named("may_match", SQLDataType.BOOLEAN);
  private static final Param<Boolean> HAS_PERIOD = param("has_period", SQLDataType.BOOLEAN);

  /** Whether a scan has reached its limit at this row. */
  private static final Field<Boolean> IS_LAST = named("is_last", SQLDataType.BOOLEAN);

  private static final Statement SCAN = scan();

  /** Finds the jobs of a set that the filter excludes by their state or contract. */
  private static final Map<Candidates, Statement> OTHER_STATES =
      Map.of(
          Candidates.UNFINISHED, excluded(unfinished(noCondition())),
          Candidates.SUSPENDED, excluded(unfinished(condition(UNFINISHED_WORK.IS_SUSPENDED))),
          Candidates.FAILED_OR_CANCELED, excluded(unsuccessful()),
          Candidates.UNCONFIRMED, excluded(unfinished(noCondition()).unionAll(unsuccessful())));

  private static final Statement OTHER_KEYS =
      excluded(newest(WORK, noCondition(), SearchSql.hasPrefix(WORK.IDEMPOTENCY_KEY)));

  private PrefilterSql() {}

  /** Whether the filter has a condition that is checked here for jobs in any state. */
  static boolean appliesTo(WorkFilter filter) {
    return hasPeriodOrCode(filter) || filter.keyPrefix().isPresent();
  }

  private static boolean hasPeriodOrCode(WorkFilter filter) {
    return hasPeriod(filter) || filter.code().isPresent();
  }

  /**
   * Whether the filter selects by state or attention, and has thereby chosen a set with many jobs
   * that may not match.
   */
  static boolean narrows(WorkFilter filter, Candidates candidates) {
    return OTHER_STATES.containsKey(candidates)
        && (filter.state().isPresent() || filter.hasAttentionCondition());
  }

  private static boolean hasPeriod(WorkFilter filter) {
    return filter.changedSince().isPresent() || filter.changedBefore().isPresent();
  }

  /**
   * Returns the candidates that may match the filter.
   *
   * @param batch one of the {@link Location#batches}, in which each scope's newest job is first
   */
  static List<Location> retain(
      OperatorContext context, WorkFilter filter, Candidates candidates, List<Location> batch) {
    List<Location> jobs =
        narrows(filter, candidates) ? byState(context, filter, candidates, batch) : batch;
    if (hasPeriodOrCode(filter)) {
      jobs = byPeriodAndCode(context, filter, jobs);
    }
    return filter.keyPrefix().isPresent() ? byKeyPrefix(context, filter, jobs) : jobs;
  }

  /** Binds {@link #RANGES} to the range of IDs that a batch has in each scope. */
  static Binds bindRanges(Binds binds, List<Location> batch) {
    return RANGES.bind(binds, Location.byScope(batch).stream().map(Range::new).toList());
  }

  static Condition isInRange(Table<?> table) {
    return sameColumn(table, WORK.SCOPE_KEY)
        .eq(SCOPE.field())
        .and(sameColumn(table, WORK.WORK_ID).between(OLDEST.field(), NEWEST.field()));
  }

  private static List<Location> byState(
      OperatorContext context, WorkFilter filter, Candidates candidates, List<Location> batch) {
    Binds binds = bindRanges(SearchSql.bindStateAndContract(new Binds(), filter), batch);
    return without(context, Objects.requireNonNull(OTHER_STATES.get(candidates)), binds, batch);
  }

  private static List<Location> byKeyPrefix(
      OperatorContext context, WorkFilter filter, List<Location> batch) {
    Binds binds = new Binds().set(SearchSql.KEY_PREFIX, filter.keyPrefix().orElseThrow());
    return without(context, OTHER_KEYS, bindRanges(binds, batch), batch);
  }

  /** Removes the jobs that a query returns. Those that its scan does not reach stay. */
  private static List<Location> without(
      OperatorContext context, Statement query, Binds binds, List<Location> batch) {
    Set<UUID> others = new HashSet<>();
    context
        .queryScopes(Location.scopes(batch), query, binds)
        .forEach(row -> others.add(row.get(ID)));
    return batch.stream().filter(job -> !others.contains(job.workId())).toList();
  }

  private static List<Location> byPeriodAndCode(
      OperatorContext context, WorkFilter filter, List<Location> batch) {
    Binds binds =
        bindRanges(SearchSql.bindPeriodAndCode(new Binds(), filter), batch)
            .set(HAS_PERIOD, hasPeriod(filter));
    Set<UUID> inPeriod = new HashSet<>();
    Set<UUID> withCode = new HashSet<>();
    Map<Long, UUID> endOfScan = new HashMap<>();
    for (Row row : context.queryScopes(Location.scopes(batch), SCAN, binds)) {
      if (row.get(IS_IN_PERIOD)) {
        inPeriod.add(row.get(ID));
      }
      if (row.get(HAS_CODE)) {
        withCode.add(row.get(ID));
      }
      if (row.get(IS_LAST)) {
        endOfScan.merge(
            row.get(SCOPE.field()), row.get(ID), BinaryOperator.maxBy(Listing.ID_ORDER));
      }
    }
    return batch.stream()
        .filter(job -> {
          UUID end = endOfScan.get(job.scopeKey());
          // The scan may have ended among the rows of the last job.
          boolean isUnscanned = end != null && Listing.ID_ORDER.compare(job.workId(), end) <= 0;
          return isUnscanned
              || ((!hasPeriod(filter) || inPeriod.contains(job.workId()))
                  && (filter.code().isEmpty() || withCode.contains(job.workId())));
        })
        .toList();
  }

  private static Statement excluded(Select<Record2<UUID, Boolean>> scan) {
    Table<?> rows = scan.asTable("scanned");
    return Statement.ofRows(
        select(column(rows, ID))
            .from(RANGES.table(), lateral(rows))
            .where(condition(column(rows, MAY_MATCH)).not()));
  }

  private static Select<Record2<UUID, Boolean>> unfinished(Condition isInSet) {
    var job = UNFINISHED_WORK;
    return newestStates(
        job, isInSet, SearchSql.matchesState(job.STATE, job.STATUS, job.NEEDS_ATTENTION));
  }

  private static Select<Record2<UUID, Boolean>> unsuccessful() {
    var job = FINISHED_WORK;
    Field<String> state = job.FINAL_STATE.cast(SQLDataType.CLOB);
    // A disputed success has its state in its permit.
    Condition mayMatch =
        state.isNull().or(SearchSql.matchesState(state, state, job.NEEDS_ATTENTION));
    return newestStates(job, condition(job.UNSUCCESSFUL), mayMatch);
  }

  private static Select<Record2<UUID, Boolean>> newestStates(
      Table<?> view, Condition isInSet, Condition mayMatch) {
    var versions =
        select(CONTRACT.CONTRACT_KEY)
            .from(CONTRACT)
            .where(CONTRACT.NAME.eq(SearchSql.CONTRACT_NAME));
    Condition hasContract =
        SearchSql.CONTRACT_NAME
            .eq(inline(SearchSql.ANY))
            .or(sameColumn(view, WORK.CONTRACT_KEY).eq(any(array(versions))));
    return newest(view, isInSet, hasContract.and(mayMatch));
  }

  private static Select<Record2<UUID, Boolean>> newest(
      Table<?> view, Condition isInSet, Condition mayMatch) {
    Field<UUID> id = sameColumn(view, WORK.WORK_ID);
    return select(id.as(ID), field(mayMatch).as(MAY_MATCH))
        .from(view)
        .where(isInRange(view))
        .and(isInSet)
        .orderBy(id.desc())
        .limit(MAX_ROWS.field());
  }

  private static Statement scan() {
    Field<Instant> ofWork = coalesce(WORK.FINISHED_AT, WORK.ENQUEUED_AT);
    Field<Instant> ofPermit = coalesce(PERMIT.RESOLVED_AT, PERMIT.ENDED_AT, PERMIT.GRANTED_AT);
    Field<Instant> ofSuspension =
        when(DISPATCH.STATE.eq(inline(DispatchState.suspended)), DISPATCH.DUE_AT);
    Table<?> rows =
        newestRows(WORK, ofWork, WORK.CODE)
            .unionAll(newestRows(PERMIT, ofPermit, PERMIT.CODE))
            .unionAll(newestRows(DISPATCH, ofSuspension, DISPATCH.REASON.cast(SQLDataType.CLOB)))
            .asTable("scanned");
    return Statement.ofRows(
        select(SCOPE.field())
            .select(rows.fields())
            .from(RANGES.table(), lateral(rows))
            .where(column(rows, IS_IN_PERIOD))
            .or(column(rows, HAS_CODE))
            .or(column(rows, IS_LAST)));
  }

  private static Select<Record4<UUID, Boolean, Boolean, Boolean>> newestRows(
      Table<?> table, Field<Instant> time, Field<String> code) {
    Field<UUID> id = sameColumn(table, WORK.WORK_ID);
    Condition isInPeriod = condition(HAS_PERIOD).and(SearchSql.isInPeriod(time));
    return select(
            id.as(ID),
            field(Conditions.isTrue(isInPeriod)).as(IS_IN_PERIOD),
            field(Conditions.isTrue(code.eq(SearchSql.CODE))).as(HAS_CODE),
            field(rowNumber().over().orderBy(id.desc()).eq(MAX_ROWS.field())).as(IS_LAST))
        .from(table)
        .where(isInRange(table))
        .orderBy(id.desc())
        .limit(MAX_ROWS.field());
  }
}
