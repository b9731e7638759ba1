package dev.handofffence.internal.operator;

import static dev.handofffence.generated.Tables.DISPATCH;
import static dev.handofffence.generated.Tables.FAILOVER;
import static dev.handofffence.generated.Tables.JOBS_AMBIGUOUS_ONLY_BY;
import static dev.handofffence.internal.operator.OperatorSql.BATCH_SCOPE_KEYS;
import static dev.handofffence.internal.operator.OperatorSql.NOW;
import static dev.handofffence.internal.operator.OperatorSql.ROW_COUNT;
import static org.jooq.impl.DSL.any;
import static org.jooq.impl.DSL.param;
import static org.jooq.impl.DSL.select;
import static org.jooq.impl.DSL.update;

import dev.handofffence.generated.Routines;
import dev.handofffence.generated.routines.PrepareSwitchover;
import dev.handofffence.internal.sql.FunctionCall;
import dev.handofffence.internal.sql.Row;
import dev.handofffence.internal.sql.Statement;
import dev.handofffence.internal.sql.Times;
import dev.handofffence.internal.store.StoreSql;
import dev.handofffence.operator.WorkRevision;
import org.jooq.Field;
import org.jooq.Param;
import org.jooq.impl.SQLDataType;

/** Lists and acknowledges failovers, and prepares switchovers. */
final class FailoverSql {
  static final Param<Integer> ID = param("failover_id", SQLDataType.INTEGER);
  static final Param<Long> PAUSE_MICROS = param("pause_micros", SQLDataType.BIGINT);

  /**
   * Records that a failover lost no data, and returns the number of jobs that are no longer
   * ambiguous.
   */
  static final Field<Long> CLEARED_JOBS =
      Routines.confirmNoDataLoss(ID, CommandSql.ACTOR, CommandSql.REASON).as("cleared");

  static final Statement REQUIRE_DURABLE_COMMIT = Statement.of(select(StoreSql.durableCommit()));

  static final Statement LIST =
      Statement.ofRows(
          select(FAILOVER.fields()).from(FAILOVER).orderBy(FAILOVER.FAILOVER_ID.desc()));

  /** The kind of a failover that has not been recorded yet, or null if there is none. */
  static final Field<String> PENDING_KIND = Routines.pendingFailover().as("kind");

  static final Statement PENDING = Statement.ofRows(select(PENDING_KIND));

  /** Counts the ambiguous jobs in a batch of scopes, by the failover that made them ambiguous. */
  static final Statement COUNT_BY_FAILOVER =
      Statement.ofRows(
          select(DISPATCH.FAILOVER_ID, ROW_COUNT)
              .from(DISPATCH)
              .where(DISPATCH.SCOPE_KEY.eq(any(BATCH_SCOPE_KEYS)))
              .and(DISPATCH.AMBIGUOUS)
              .and(DISPATCH.FAILOVER_ID.isNotNull())
              .groupBy(DISPATCH.FAILOVER_ID));

  static final Statement ACKNOWLEDGE =
      Statement.of(
          update(FAILOVER)
              .set(FAILOVER.ACKNOWLEDGED_AT, NOW)
              .set(FAILOVER.ACTOR, CommandSql.ACTOR)
              .set(FAILOVER.REASON, CommandSql.REASON)
              .where(FAILOVER.FAILOVER_ID.eq(ID))
              .and(FAILOVER.ACKNOWLEDGED_AT.isNull()));

  static final Statement CONFIRM_NO_DATA_LOSS = Statement.ofRows(select(CLEARED_JOBS));

  /** Lists the jobs that are ambiguous only because of one failover. */
  static final Statement AMBIGUOUS =
      Statement.ofRows(
          select(
                  JOBS_AMBIGUOUS_ONLY_BY.SCOPE_ID,
                  JOBS_AMBIGUOUS_ONLY_BY.WORK_ID,
                  JOBS_AMBIGUOUS_ONLY_BY.REVISION)
              .from(JOBS_AMBIGUOUS_ONLY_BY.call(ID)));

  /** Counts the jobs that {@link #AMBIGUOUS} lists. */
  static final Statement COUNT_AMBIGUOUS =
      Statement.ofRows(select(ROW_COUNT).from(JOBS_AMBIGUOUS_ONLY_BY.call(ID)));

  static final Statement PREPARE_SWITCHOVER =
      Statement.of(
          select(
              new FunctionCall(new PrepareSwitchover())
                  .set(PrepareSwitchover.DURATION, Times.ofMicros(PAUSE_MICROS))
                  .build()));

  private FailoverSql() {}

  static WorkRevision job(Row row) {
    return new WorkRevision(
        row.get(JOBS_AMBIGUOUS_ONLY_BY.SCOPE_ID),
        row.get(JOBS_AMBIGUOUS_ONLY_BY.WORK_ID),
        row.get(JOBS_AMBIGUOUS_ONLY_BY.REVISION));
  }
}
