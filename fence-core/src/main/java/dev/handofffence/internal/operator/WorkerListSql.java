package dev.handofffence.internal.operator;

import static dev.handofffence.generated.Tables.CONTRACT;
import static dev.handofffence.generated.Tables.WORKER;
import static org.jooq.impl.DSL.coalesce;
import static org.jooq.impl.DSL.field;
import static org.jooq.impl.DSL.param;
import static org.jooq.impl.DSL.select;
import static org.jooq.impl.DSL.update;
import static org.jooq.impl.DSL.when;

import dev.handofffence.generated.tables.records.WorkerRecord;
import dev.handofffence.internal.sql.Row;
import dev.handofffence.internal.sql.Script;
import dev.handofffence.internal.sql.SessionSettings;
import dev.handofffence.internal.sql.Statement;
import dev.handofffence.internal.store.StoreSql;
import dev.handofffence.operator.WorkerView;
import java.time.Duration;
import java.util.Optional;
import java.util.UUID;
import org.jooq.Field;
import org.jooq.Param;
import org.jooq.impl.SQLDataType;

/** The workers of a store, and the request that one takes no more Work. */
final class WorkerListSql {

  private static final Param<UUID> WORKER_ID = param("worker_id", SQLDataType.UUID);
  private static final Param<Boolean> DRAIN = param("drain", SQLDataType.BOOLEAN);

  private static final Field<Duration> SINCE_HEARTBEAT =
      field(
              "({0} - {1})",
              CONTRACT.LEASE_DURATION.getDataType(), SessionSettings.clock(), WORKER.HEARTBEAT_AT)
          .as("since_heartbeat");

  /** Those that reported last. */
  static final Script LIST =
      Script.of(
          Statement.ofRows(
              select(WORKER.fields())
                  .select(SINCE_HEARTBEAT)
                  .from(WORKER)
                  .orderBy(WORKER.HEARTBEAT_AT.desc())
                  .limit(param("limit", SQLDataType.INTEGER))));

  /**
   * Makes the request or takes it back. One row, if there is such a worker that has not stopped.
   */
  static final Script REQUEST =
      Script.of(
          Statement.of(select(StoreSql.EPOCH_LOCK)),
          Statement.ofRows(
              update(WORKER)
                  .set(
                      WORKER.DRAIN_REQUESTED_AT,
                      when(DRAIN, coalesce(WORKER.DRAIN_REQUESTED_AT, SessionSettings.clock())))
                  .where(WORKER.WORKER_ID.eq(WORKER_ID))
                  .and(WORKER.STOPPED_AT.isNull())
                  .returning(WORKER.WORKER_ID)));

  private WorkerListSql() {}

  static WorkerView view(Row row) {
    WorkerRecord worker = row.into(new WorkerRecord());
    return new WorkerView(
        worker.getWorkerId(),
        worker.getDisplayName(),
        worker.getEpoch(),
        worker.getStartedAt(),
        row.get(SINCE_HEARTBEAT),
        Optional.ofNullable(worker.getDrainRequestedAt()),
        Optional.ofNullable(worker.getStoppedAt()));
  }
}
