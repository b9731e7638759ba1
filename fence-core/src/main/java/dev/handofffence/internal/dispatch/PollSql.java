package dev.handofffence.internal.dispatch;

import static dev.handofffence.generated.Tables.DISPATCH_QUEUE;
import static dev.handofffence.generated.Tables.SCHEDULE_QUEUE;
import static dev.handofffence.internal.sql.Columns.column;
import static dev.handofffence.internal.sql.Columns.named;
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
import dev.handofffence.internal.sql.PlannerSql;
import dev.handofffence.internal.sql.SessionSettings;
import dev.handofffence.internal.sql.Statement;
import dev.handofffence.internal.sql.Times;
import dev.handofffence.internal.store.StoreSql;
import java.time.Instant;
import org.jooq.CommonTableExpression;
import org.jooq.Condition;
import org.jooq.Field;
import org.jooq.Param;
import org.jooq.Record6;
import org.jooq.Select;
import org.jooq.Table;
import org.jooq.impl.SQLDataType;

/** Finds due and overdue jobs across all scopes, without taking locks. */
final class PollSql {

  static final Param<Long> AFTER_CONTRACT = param("after_contract", SQLDataType.BIGINT);
  static final Param<Long> AFTER_SCOPE = param("after_scope", SQLDataType.BIGINT);
  static final Param<Integer> AFTER_RANK = param("after_rank", SQLDataType.INTEGER);
  static final Param<Long[]> SUPPORTED_CONTRACTS =
      param("supported_contracts", SQLDataType.BIGINT.array());
  static final Param<Integer> LIMIT = param("limit", SQLDataType.INTEGER);

  private static final DispatchQueue P = DISPATCH_QUEUE.as("p");
  private static final Field<Instant> NOW = SessionSettings.function("now", SQLDataType.INSTANT);

  private static final Field<Boolean> IS_SUPPORTED = named("supported", SQLDataType.BOOLEAN);
  private static final Field<Integer> STEP = named("step", SQLDataType.INTEGER);

  /** Declares the recursive CTE's columns, which its recursive term refers to. */
  private static final CommonTableExpression<?> PART = name("part").as(start());

  static final Field<Long> CONTRACT_KEY = column(PART, P.CONTRACT_KEY);
  static final Field<Long> SCOPE_KEY = column(PART, P.SCOPE_KEY);
  static final Field<Short> RANK = column(PART, P.RANK);
  private static final Field<Instant> LAST_DUE = column(PART, P.DUE_AT);
  static final Field<Boolean> SUPPORTED = column(PART, IS_SUPPORTED);

  /** Seconds until the partition's first job is due; zero or negative if it already is. */
  static final Field<Double> DUE_IN = named("due_in", SQLDataType.DOUBLE);

  private static final Field<Integer> NUMBER = column(PART, STEP);

  /** Forces index plans, regardless of table statistics. */
  static final Statement ENTER = Statement.of(select(PlannerSql.USE_INDEXES));

  /**
   * Returns the partitions that have ready jobs, using a loose index scan: one index descent per
   * partition, regardless of its size.
   *
   * <p>The scan runs backward to avoid the dead index entries at the head of each partition. For a
   * contract that this worker does not support, it returns one partition and skips the rest.
   */
  static final Statement POLL = poll();

  /** Returns expired leases and ready jobs that missed a deadline. */
  static final Statement OVERDUE = overdue();

  /**
   * Returns a row if a schedule exists. Scans backward, because the schedules of disabled scopes
   * stay due and accumulate at the start of the index.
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
        AFTER_CONTRACT.as(P.CONTRACT_KEY),
        AFTER_SCOPE.as(P.SCOPE_KEY),
        AFTER_RANK.cast(SQLDataType.SMALLINT).as(P.RANK),
        inline(null, SQLDataType.INSTANT).as(P.DUE_AT),
        inline(true).as(IS_SUPPORTED),
        inline(0).as(STEP));
  }

  private static Statement poll() {
    Table<?> next =
        select(P.CONTRACT_KEY, P.SCOPE_KEY, P.RANK, P.DUE_AT)
            .from(P)
            .where(isReady(P))
            .and(
                row(P.CONTRACT_KEY, P.SCOPE_KEY, P.RANK)
                    .lt(
                        row(
                            CONTRACT_KEY,
                            when(SUPPORTED, SCOPE_KEY).otherwise(inline(Long.MIN_VALUE)),
                            RANK)))
            .orderBy(P.CONTRACT_KEY.desc(), P.SCOPE_KEY.desc(), P.RANK.desc(), P.DUE_AT.desc())
            .limit(inline(1))
            .asTable("next");
    Field<Long> contract = column(next, P.CONTRACT_KEY);
    Field<Instant> firstDueAt =
        field(
            select(P.DUE_AT)
                .from(P)
                .where(isReady(P))
                .and(P.CONTRACT_KEY.eq(CONTRACT_KEY))
                .and(P.SCOPE_KEY.eq(SCOPE_KEY))
                .and(P.RANK.eq(RANK))
                .orderBy(P.DUE_AT)
                .limit(inline(1)));
    return Statement.ofRows(
        withRecursive(
                PART.getUnqualifiedName()
                    .as(
                        start()
                            .unionAll(
                                select(
                                        contract,
                                        column(next, P.SCOPE_KEY),
                                        column(next, P.RANK),
                                        column(next, P.DUE_AT),
                                        field(contract.eq(any(SUPPORTED_CONTRACTS))),
                                        NUMBER.plus(inline(1)))
                                    .from(PART, lateral(next))
                                    .where(NUMBER.lt(LIMIT)))))
            .select(
                CONTRACT_KEY,
                SCOPE_KEY,
                RANK,
                SUPPORTED,
                Times.secondsBetween(NOW, when(LAST_DUE.gt(NOW), firstDueAt).otherwise(NOW))
                    .as(DUE_IN))
            .from(PART)
            .where(NUMBER.gt(inline(0))));
  }

  /**
   * Uses {@code now()}, because the volatile {@code clock_timestamp()} cannot bound an index scan.
   */
  private static Statement overdue() {
    Condition inActiveEpoch = P.EPOCH_NO.eq(StoreSql.epochNo());
    return Statement.ofRows(
        select(P.SCOPE_KEY, P.WORK_ID, P.LEASE_GENERATION)
            .from(P)
            .where(P.STATE.eq(inline(DispatchState.leased)))
            .and(inActiveEpoch)
            .and(P.LEASE_EXPIRES_AT.le(NOW))
            .unionAll(
                select(P.SCOPE_KEY, P.WORK_ID, P.LEASE_GENERATION)
                    .from(P)
                    .where(P.STATE.eq(inline(DispatchState.ready)))
                    .and(inActiveEpoch)
                    .and(P.EXPIRES_AT.le(NOW))
                    .orderBy(P.EXPIRES_AT) // selects the index of expiring jobs
                    .limit(LIMIT))
            .limit(LIMIT));
  }

  private static Condition isReady(DispatchQueue row) {
    return row.STATE.eq(inline(DispatchState.ready)).and(row.EPOCH_NO.eq(StoreSql.epochNo()));
  }
}
