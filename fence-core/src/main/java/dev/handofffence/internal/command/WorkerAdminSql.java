package dev.handofffence.internal.command;

import static dev.handofffence.generated.Tables.WORKER;
import static dev.handofffence.internal.query.OperatorSql.NOW;
import static dev.handofffence.internal.query.OperatorSql.ROW_LIMIT;
import static dev.handofffence.internal.query.OperatorSql.timeSince;
import static org.jooq.impl.DSL.coalesce;
import static org.jooq.impl.DSL.param;
import static org.jooq.impl.DSL.select;
import static org.jooq.impl.DSL.update;
import static org.jooq.impl.DSL.when;

import dev.handofffence.generated.tables.records.WorkerRecord;
import dev.handofffence.internal.sql.Row;
import dev.handofffence.internal.sql.Script;
import dev.handofffence.internal.sql.Statement;
import dev.handofffence.internal.store.StoreSql;
import dev.handofffence.internal.view.Views;
import dev.handofffence.operator.WorkerView;
import java.time.Duration;
import java.util.Optional;
import java.util.UUID;
import org.jooq.Field;
import org.jooq.Param;
import org.jooq.impl.SQLDataType;

/** Lists workers and sets their drain flag. */
final class WorkerAdminSql {

  static final Param<UUID> WORKER_ID = param("worker_id", SQLDataType.UUID);
  static final Param<Boolean> DRAIN = param("drain", SQLDataType.BOOLEAN);

  private static final Field<Duration> SINCE_HEARTBEAT =
      timeSince(WORKER.HEARTBEAT_AT).as("since_heartbeat");

  static final Statement LIST =
      Statement.ofRows(
          select(WORKER.fields())
              .select(SINCE_HEARTBEAT)
              .from(WORKER)
              .orderBy(WORKER.HEARTBEAT_AT.desc())
              .limit(ROW_LIMIT));

  /** Sets or clears the drain flag. Returns no row if the worker is unknown or has stopped. */
  static final Statement SET_DRAINING =
      Statement.ofRows(
          update(WORKER)
              .set(WORKER.DRAIN_REQUESTED_AT, when(DRAIN, coalesce(WORKER.DRAIN_REQUESTED_AT, NOW)))
              .where(WORKER.WORKER_ID.eq(WORKER_ID))
              .and(WORKER.STOPPED_AT.isNull())
              .returning(WORKER.WORKER_ID));

  static final Script LOCK_EPOCH = Script.of(Statement.of(select(StoreSql.EPOCH_LOCK)));

  private WorkerAdminSql() {}

  static WorkerView view(Row row) {
    WorkerRecord worker = row.into(new WorkerRecord());
    return new Views.WorkerView(
        worker.getWorkerId(),
        worker.getDisplayName(),
        worker.getEpoch(),
        worker.getSchemaVersion(),
        worker.getStartedAt(),
        row.get(SINCE_HEARTBEAT),
        worker.getHeartbeatInterval(),
        Optional.ofNullable(worker.getDrainRequestedAt()),
        Optional.ofNullable(worker.getStoppedAt()));
  }
}
