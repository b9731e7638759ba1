package dev.handofffence.internal.dispatch;

import static dev.handofffence.generated.Tables.DISPATCH_QUEUE;
import static dev.handofffence.generated.Tables.DUE_UNBLOCK;
import static dev.handofffence.generated.Tables.DUE_UNMATCHED_OUTCOME;
import static dev.handofffence.generated.Tables.SCHEDULE_QUEUE;
import static dev.handofffence.internal.sql.Columns.column;
import static dev.handofffence.internal.sql.Columns.named;
import static dev.handofffence.internal.sql.Conditions.isTrue;
import static org.jooq.impl.DSL.any;
import static org.jooq.impl.DSL.field;
import static org.jooq.impl.DSL.inline;
import static org.jooq.impl.DSL.lateral;
import static org.jooq.impl.DSL.name;
import static org.jooq.impl.DSL.param;
import static org.jooq.impl.DSL.row;
import static org.jooq.impl.DSL.select;
import static org.jooq.impl.DSL.when;
import static org.jooq.impl.DSL.withRecursive;

import dev.handofffence.generated.enums.DispatchState;
import dev.handofffence.generated.tables.DispatchQueue;
import dev.handofffence.internal.claim.ClaimSql;
import dev.handofffence.internal.claim.ScanSql;
import dev.handofffence.internal.sql.PlannerSql;
import dev.handofffence.internal.sql.SessionSettings;
import dev.handofffence.internal.sql.Statement;
import dev.handofffence.internal.sql.Times;
import dev.handofffence.internal.store.ServerSql;
import dev.handofffence.internal.store.StoreSql;
import java.time.Instant;
import java.util.UUID;
import org.jooq.CommonTableExpression;
import org.jooq.Condition;
import org.jooq.Field;
import org.jooq.Param;
import org.jooq.Record3;
import org.jooq.Record6;
import org.jooq.Select;
import org.jooq.SelectConditionStep;
import org.jooq.Table;
import org.jooq.impl.SQLDataType;

/**
 * The queries with which a worker polls all scopes for due jobs, expired leases and missed
 * deadlines. They lock no rows.
 */
final class PollSql {

  /** With the next two parameters, identifies the partition from which the scan continues. */
  static final Param<Long> AFTER_CONTRACT = param("after_contract", SQLDataType.BIGINT);

  static final Param<Long> AFTER_SCOPE = param("after_scope", SQLDataType.BIGINT);
  static final Param<Integer> AFTER_RANK = param("after_rank", SQLDataType.INTEGER);
  static final Param<Long[]> SUPPORTED_CONTRACTS =
      param("supported_contracts", SQLDataType.BIGINT.array());
  static final Param<Integer> LIMIT = param("limit", SQLDataType.INTEGER);

  private static final DispatchQueue JOB = DISPATCH_QUEUE.as("p");
  private static final Field<Instant> NOW = SessionSettings.function("now", SQLDataType.INSTANT);

  private static final Field<Boolean> IS_SUPPORTED = named("supported", SQLDataType.BOOLEAN);
  private static final Field<Integer> STEP = named("step", SQLDataType.INTEGER);

  /**
   * The CTE of {@link #POLL} without its recursive term. It provides typed references to the CTE's
   * columns.
   */
  private static final CommonTableExpression<?> PARTITIONS = name("part").as(start());

  static final Field<Long> CONTRACT_KEY = column(PARTITIONS, JOB.CONTRACT_KEY);
  static final Field<Long> SCOPE_KEY = column(PARTITIONS, JOB.SCOPE_KEY);
  static final Field<Short> RANK = column(PARTITIONS, JOB.RANK);
  private static final Field<Instant> LAST_DUE = column(PARTITIONS, JOB.DUE_AT);
  static final Field<Boolean> SUPPORTED = column(PARTITIONS, IS_SUPPORTED);

  /** Seconds until the partition's first job is due; zero or negative if it already is. */
  static final Field<Double> DUE_IN = named("due_in", SQLDataType.DOUBLE);

  /** The position of a partition in the scan. Row 0 is the starting point, and not a result. */
  private static final Field<Integer> PARTITION_NUMBER = column(PARTITIONS, STEP);

  /** Seconds until the first deferred job is due, or null if there is none. */
  static final Field<Double> DEFERRED_FOR = named("deferred_for", SQLDataType.DOUBLE);

  /**
   * Whether the server is a standby. The poll must then fail, because a standby that no longer
   * receives changes would look like an empty queue.
   */
  static final Field<Boolean> IS_STANDBY = named("is_standby", SQLDataType.BOOLEAN);

  /** Returns {@link #DEFERRED_FOR}, {@link #IS_STANDBY} and {@link ScanSql#ENTRIES}. */
  static final Statement DEFERRED = deferred();

  /**
   * Begins the transaction by making the planner use indexes, regardless of table statistics. Also
   * returns {@link ScanSql#ENTRIES}, which the transaction's last statement reads again. The
   * difference is the number of index entries that the poll has read.
   */
  static final Statement ENTER =
      Statement.ofRows(select(PlannerSql.USE_INDEXES).select(PlannerSql.NO_SORT, ScanSql.ENTRIES));

  /**
   * Returns the partitions that have ready jobs that are not deferred. A recursive CTE jumps from
   * one partition to the next (a loose index scan), so the cost does not depend on the number of
   * jobs.
   *
   * <p>The scan runs backward, because claimed jobs leave dead index entries at the start of each
   * partition. For a contract that this worker does not support, the query returns one partition
   * and skips the rest.
   */
  static final Statement POLL = poll();

  /**
   * When a job finishes, the next job with its ordering key cannot be unblocked if another
   * transaction has locked that job or the key. The unblocking is then postponed, and left to the
   * workers. This query returns the scopes in which that has happened.
   */
  static final Statement POSTPONED =
      Statement.ofRows(
          select(DUE_UNBLOCK.SCOPE_KEY)
              .from(DUE_UNBLOCK)
              .orderBy(DUE_UNBLOCK.CHECKED_AT)
              .limit(inline(100)));

  /** Whether a row of {@link #OVERDUE} stands for an unmatched fact instead of a job. */
  static final Field<Boolean> IS_FACT = named("is_fact", SQLDataType.BOOLEAN);

  /**
   * Returns the jobs with an expired lease, the ready jobs whose deadline or idempotency window has
   * passed, the leased jobs that have not been reviewed since a failover, and the unmatched facts
   * whose job is due to be searched for again.
   */
  static final Statement OVERDUE = overdue();

  /**
   * Returns a row if an enabled scope has a schedule. The schedules of disabled scopes never run,
   * so their due times become the oldest in the index. The scan runs backward to avoid those index
   * entries.
   */
  static final Statement ANY_SCHEDULE =
      Statement.ofRows(
          select(inline(true))
              .from(SCHEDULE_QUEUE)
              .orderBy(SCHEDULE_QUEUE.DUE_AT.desc())
              .limit(inline(1)));

  private PollSql() {}

  /** The non-recursive term: the partition after which the scan starts. */
  private static Select<Record6<Long, Long, Short, Instant, Boolean, Integer>> start() {
    return select(
        AFTER_CONTRACT.as(JOB.CONTRACT_KEY),
        AFTER_SCOPE.as(JOB.SCOPE_KEY),
        AFTER_RANK.cast(SQLDataType.SMALLINT).as(JOB.RANK),
        inline(null, SQLDataType.INSTANT).as(JOB.DUE_AT),
        inline(true).as(IS_SUPPORTED),
        inline(0).as(STEP));
  }

  private static Statement deferred() {
    Field<Instant> first =
        field(
            select(JOB.DEFERRED_UNTIL)
                .from(JOB)
                .where(isReviewed(JOB))
                .and(JOB.DEFERRED_UNTIL.gt(ClaimSql.NOT_DEFERRED))
                .orderBy(JOB.DEFERRED_UNTIL)
                .limit(inline(1)));
    return Statement.ofRows(
        select(
            Times.secondsBetween(NOW, first).as(DEFERRED_FOR),
            SessionSettings.function("pg_is_in_recovery", SQLDataType.BOOLEAN).as(IS_STANDBY),
            ScanSql.ENTRIES));
  }

  private static Statement poll() {
    // For an unsupported contract, the smallest scope key skips its remaining partitions.
    Field<Long> scopeBound = when(SUPPORTED, SCOPE_KEY).otherwise(inline(Long.MIN_VALUE));
    // One step of the recursion: the last job of the partition before the current one.
    Table<?> next =
        select(JOB.CONTRACT_KEY, JOB.SCOPE_KEY, JOB.RANK, JOB.DUE_AT)
            .from(JOB)
            .where(isReady(JOB))
            .and(
                row(JOB.CONTRACT_KEY, JOB.SCOPE_KEY, JOB.RANK)
                    .lt(row(CONTRACT_KEY, scopeBound, RANK)))
            .orderBy(
                JOB.CONTRACT_KEY.desc(), JOB.SCOPE_KEY.desc(), JOB.RANK.desc(), JOB.DUE_AT.desc())
            .limit(inline(1))
            .asTable("next");
    Field<Long> contract = column(next, JOB.CONTRACT_KEY);
    // The due time of a partition's first job. Reading it has to pass the dead index entries.
    Field<Instant> firstDueAt =
        field(
            select(JOB.DUE_AT)
                .from(JOB)
                .where(isReady(JOB))
                .and(JOB.CONTRACT_KEY.eq(CONTRACT_KEY))
                .and(JOB.SCOPE_KEY.eq(SCOPE_KEY))
                .and(JOB.RANK.eq(RANK))
                .orderBy(JOB.DUE_AT)
                .limit(inline(1)));
    var recursiveTerm =
        select(
                contract,
                column(next, JOB.SCOPE_KEY),
                column(next, JOB.RANK),
                column(next, JOB.DUE_AT),
                field(contract.eq(any(SUPPORTED_CONTRACTS))),
                PARTITION_NUMBER.plus(inline(1)))
            .from(PARTITIONS, lateral(next))
            .where(PARTITION_NUMBER.lt(LIMIT));
    // If even the last job of a partition is due, there is no need to look up the first.
    Field<Double> dueIn =
        Times.secondsBetween(NOW, when(LAST_DUE.gt(NOW), firstDueAt).otherwise(NOW));
    return Statement.ofRows(
        withRecursive(PARTITIONS.getUnqualifiedName().as(start().unionAll(recursiveTerm)))
            .select(CONTRACT_KEY, SCOPE_KEY, RANK, SUPPORTED, dueIn.as(DUE_IN))
            .from(PARTITIONS)
            .where(PARTITION_NUMBER.gt(inline(0))));
  }

  /**
   * Builds {@link #OVERDUE}. The query compares expiry times with {@code now()}, because PostgreSQL
   * cannot use {@code clock_timestamp()} in an index condition.
   */
  private static Statement overdue() {
    Condition isUnreviewed = JOB.FAILOVER_NO.lt(ServerSql.FAILOVER_NO);
    var fact = DUE_UNMATCHED_OUTCOME;
    // Each ORDER BY makes the planner use the index that is meant for the condition.
    return Statement.ofRows(
        jobs(DispatchState.leased, isTrue(JOB.LEASE_EXPIRES_AT.le(NOW).or(isUnreviewed)))
            .unionAll(
                jobs(DispatchState.ready, JOB.EXPIRES_AT.le(NOW))
                    .orderBy(JOB.EXPIRES_AT)
                    .limit(LIMIT))
            .unionAll(
                select(fact.SCOPE_KEY, fact.ID, inline(true))
                    .from(fact)
                    .where(fact.CHECK_AT.le(NOW))
                    .orderBy(fact.CHECK_AT)
                    .limit(LIMIT))
            .limit(LIMIT));
  }

  private static SelectConditionStep<Record3<Long, UUID, Boolean>> jobs(
      DispatchState state, Condition condition) {
    return select(JOB.SCOPE_KEY, JOB.WORK_ID, inline(false).as(IS_FACT))
        .from(JOB)
        .where(JOB.STATE.eq(inline(state)))
        .and(StoreSql.isUsable())
        .and(condition);
  }

  /** Matches the jobs that a claim can take once they are due. */
  private static Condition isReady(DispatchQueue row) {
    return isReviewed(row).and(row.DEFERRED_UNTIL.eq(ClaimSql.NOT_DEFERRED));
  }

  /**
   * Matches the ready jobs that wait neither for their ordering key nor for a review after a
   * failover. They may be deferred.
   */
  private static Condition isReviewed(DispatchQueue row) {
    return row.STATE
        .eq(inline(DispatchState.ready))
        .andNot(row.BLOCKED)
        .and(StoreSql.isUsable())
        .and(row.FAILOVER_NO.eq(ServerSql.FAILOVER_NO));
  }
}
