package dev.handofffence.internal.operator;

import static dev.handofffence.generated.Tables.FAILOVER;
import static dev.handofffence.generated.Tables.JOBS_AMBIGUOUS_ONLY_BY;
import static org.jooq.impl.DSL.function;
import static org.jooq.impl.DSL.name;
import static org.jooq.impl.DSL.param;
import static org.jooq.impl.DSL.select;
import static org.jooq.impl.DSL.update;

import dev.handofffence.internal.sql.Row;
import dev.handofffence.internal.sql.SessionSettings;
import dev.handofffence.internal.sql.Statement;
import dev.handofffence.internal.sql.Times;
import dev.handofffence.internal.store.StoreSql;
import dev.handofffence.operator.WorkRevision;
import org.jooq.Field;
import org.jooq.Param;
import org.jooq.impl.SQLDataType;

/** The statements of the operator commands for failovers. */
final class FailoverSql {
  static final Param<Integer> ID = param("failover_id", SQLDataType.INTEGER);
  static final Param<String> ACTOR = param("actor", SQLDataType.VARCHAR);
  static final Param<String> REASON = param("reason", SQLDataType.VARCHAR);
  static final Param<Long> PAUSE = param("pause_micros", SQLDataType.BIGINT);

  static final Field<Long> CLEARED =
      function(name("durable", "confirm_no_data_loss"), SQLDataType.BIGINT, ID, ACTOR, REASON)
          .as("cleared");

  static final Statement PREAMBLE = Statement.of(select(StoreSql.durableCommit()));

  static final Statement LIST =
      Statement.ofRows(
          select(FAILOVER.fields()).from(FAILOVER).orderBy(FAILOVER.FAILOVER_ID.desc()));

  static final Statement ACKNOWLEDGE =
      Statement.of(
          update(FAILOVER)
              .set(FAILOVER.ACKNOWLEDGED_AT, SessionSettings.clock())
              .set(FAILOVER.ACTOR, ACTOR)
              .set(FAILOVER.REASON, REASON)
              .where(FAILOVER.FAILOVER_ID.eq(ID))
              .and(FAILOVER.ACKNOWLEDGED_AT.isNull()));

  static final Statement CONFIRM_NO_DATA_LOSS = Statement.ofRows(select(CLEARED));

  static final Statement AMBIGUOUS =
      Statement.ofRows(
          select(
                  JOBS_AMBIGUOUS_ONLY_BY.SCOPE_ID,
                  JOBS_AMBIGUOUS_ONLY_BY.WORK_ID,
                  JOBS_AMBIGUOUS_ONLY_BY.REVISION)
              .from(JOBS_AMBIGUOUS_ONLY_BY.call(ID)));

  static final Statement COUNT_AMBIGUOUS =
      Statement.ofRows(select(CommandSql.CHANGED).from(JOBS_AMBIGUOUS_ONLY_BY.call(ID)));

  static final Statement PREPARE_SWITCHOVER =
      Statement.of(
          select(
              function(
                  name("durable", "prepare_switchover"),
                  SQLDataType.OTHER,
                  Times.ofMicros(PAUSE))));

  private FailoverSql() {}

  static WorkRevision job(Row row) {
    return new WorkRevision(
        row.get(JOBS_AMBIGUOUS_ONLY_BY.SCOPE_ID),
        row.get(JOBS_AMBIGUOUS_ONLY_BY.WORK_ID),
        row.get(JOBS_AMBIGUOUS_ONLY_BY.REVISION));
  }
}
