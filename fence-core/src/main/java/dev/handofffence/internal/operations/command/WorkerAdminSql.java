package dev.handofffence.internal.operations.command;

import static dev.handofffence.generated.Tables.WORKER;
import static dev.handofffence.internal.sql.Columns.named;
import static dev.handofffence.internal.store.ScopedSql.NOW;
import static dev.handofffence.internal.store.ScopedSql.ROW_LIMIT;
import static dev.handofffence.internal.store.ScopedSql.timeSince;
import static org.jooq.impl.DSL.coalesce;
import static org.jooq.impl.DSL.param;
import static org.jooq.impl.DSL.select;
import static org.jooq.impl.DSL.table;
import static org.jooq.impl.DSL.update;
import static org.jooq.impl.DSL.when;

import dev.handofffence.generated.tables.records.WorkerRecord;
import dev.handofffence.internal.operations.view.Views;
import dev.handofffence.internal.sql.Row;
import dev.handofffence.internal.sql.Script;
import dev.handofffence.internal.sql.SessionSettings;
import dev.handofffence.internal.sql.Statement;
import dev.handofffence.internal.store.StoreSql;
import dev.handofffence.operator.WorkerView;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.jooq.Field;
import org.jooq.Param;
import org.jooq.Table;
import org.jooq.impl.SQLDataType;

/** Lists workers, sets their drain flag and ends their sessions. */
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

  static final Param<Long> SESSION_KEY = param("session_key", SQLDataType.BIGINT);
  static final Field<Long> LOCK_KEY = named("lock_key", SQLDataType.BIGINT);
  static final Field<Integer> PID = named("pid", SQLDataType.INTEGER);

  /**
   * The shared advisory locks in this database. A worker's sessions are recognized by such a lock,
   * whose key is derived from the worker's ID. Every role may read {@code pg_locks}, which splits a
   * key into two 32-bit columns.
   */
  private static final Table<?> LOCKS =
      table(
          """
          (select l.classid::bigint << 32 | l.objid::bigint as lock_key, l.pid
           from pg_catalog.pg_locks l join pg_catalog.pg_database d on d.oid = l.database
           where l.locktype = 'advisory' and l.objsubid = 1 and l.mode = 'ShareLock' and l.granted
             and l.pid is not null and d.datname = pg_catalog.current_database()) as locks\
          """);

  static final Statement SESSIONS =
      Statement.ofRows(select(LOCK_KEY, PID).from(LOCKS).orderBy(PID));

  static final Statement END_SESSIONS =
      Statement.of(
          select(SessionSettings.function("pg_terminate_backend", SQLDataType.BOOLEAN, PID))
              .from(LOCKS)
              .where(LOCK_KEY.eq(SESSION_KEY)));

  static final Script LOCK_EPOCH = Script.of(Statement.of(select(StoreSql.EPOCH_LOCK)));

  private WorkerAdminSql() {}

  static WorkerView view(Row row, List<Integer> sessions) {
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
        Optional.ofNullable(worker.getStoppedAt()),
        sessions,
        List.of(worker.getContracts()));
  }
}
