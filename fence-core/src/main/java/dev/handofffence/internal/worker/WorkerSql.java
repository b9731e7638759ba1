package dev.handofffence.internal.worker;

import static dev.handofffence.generated.Tables.STORE;
import static dev.handofffence.generated.Tables.WORKER;
import static org.jooq.impl.DSL.excluded;
import static org.jooq.impl.DSL.field;
import static org.jooq.impl.DSL.inline;
import static org.jooq.impl.DSL.insertInto;
import static org.jooq.impl.DSL.param;
import static org.jooq.impl.DSL.select;
import static org.jooq.impl.DSL.update;
import static org.jooq.impl.DSL.when;

import dev.handofffence.generated.tables.records.StoreRecord;
import dev.handofffence.internal.sql.Binds;
import dev.handofffence.internal.sql.RoundTrip;
import dev.handofffence.internal.sql.Rows;
import dev.handofffence.internal.sql.Script;
import dev.handofffence.internal.sql.SessionSettings;
import dev.handofffence.internal.sql.Statement;
import dev.handofffence.internal.store.StoreIdentity;
import dev.handofffence.internal.store.StoreSql;
import dev.handofffence.internal.store.WakeSql;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.UUID;
import org.jooq.Field;
import org.jooq.Param;
import org.jooq.impl.SQLDataType;
import org.jspecify.annotations.Nullable;

/** The row by which a worker says that it is alive, and hears that it should drain. */
final class WorkerSql {

  private static final Param<UUID> WORKER_ID = param("worker_id", SQLDataType.UUID);

  private static final Param<String> DISPLAY_NAME = param("display_name", SQLDataType.VARCHAR);
  private static final Param<UUID> EPOCH = param("epoch", SQLDataType.UUID);
  private static final Param<Boolean> IDLE = param("idle", SQLDataType.BOOLEAN);
  private static final Param<Long> LIFE = param("life_micros", SQLDataType.BIGINT);

  private static final Field<Instant> NOW = SessionSettings.clock();
  private static final Field<Instant> NEVER = inline((Instant) null, SQLDataType.INSTANT);
  private static final Field<Boolean> DRAINS =
      field(WORKER.DRAIN_REQUESTED_AT.isNotNull()).as("drains");

  private static final Script ENTER =
      Script.of(
          Statement.of(select(StoreSql.EPOCH_LOCK, StoreSql.flushesCommit(false))), StoreSql.READ);
  private static final Script REPORT = Script.of(report());
  private static final Script LEAVE = Script.of(leave());
  private static final Script LISTEN = Script.of(WakeSql.LISTEN);
  private static final Script UNLISTEN = Script.of(WakeSql.UNLISTEN);

  private WorkerSql() {}

  /**
   * One process with the id of a worker.
   *
   * @param life how long after its last report it counts as alive
   */
  record Self(UUID workerId, String displayName, Duration life) {}

  /**
   * Answer of the store to a report.
   *
   * @param store judge it first: nothing was written in another store or epoch
   * @param drainRequested whether an operator asked this worker to take no more Work
   */
  record Answer(@Nullable StoreRecord store, boolean drainRequested) {}

  /**
   * Registers the worker or reports that it is alive; on a connection in autocommit mode.
   *
   * @param idle whether acceptances should notify it
   * @param listens whether this session is to get notifications
   */
  static Answer report(
      Connection connection, StoreIdentity store, Self self, boolean idle, boolean listens)
      throws SQLException {
    RoundTrip trip =
        new RoundTrip()
            .add(ENTER, new Binds())
            .add(REPORT, binds(store, self).set(IDLE.getName(), idle));
    if (listens) {
      trip.add(LISTEN, new Binds());
    }
    List<Rows> results = trip.send(connection, null);
    Rows row = results.get(1);
    return new Answer(StoreSql.store(results.get(0)), !row.isEmpty() && row.get(0).get(DRAINS));
  }

  /** Says that the worker has stopped, if the row is still its own, and ends the listening. */
  static void leave(Connection connection, StoreIdentity store, Self self) throws SQLException {
    new RoundTrip()
        .add(ENTER, new Binds())
        .add(LEAVE, binds(store, self))
        .add(UNLISTEN, new Binds())
        .send(connection, null);
  }

  private static Binds binds(StoreIdentity store, Self self) {
    return StoreSql.bind(new Binds(), store)
        .set(WORKER_ID.getName(), self.workerId())
        .set(DISPLAY_NAME.getName(), self.displayName())
        .set(LIFE.getName(), self.life().toNanos() / 1_000);
  }

  /**
   * Two processes that begin with one id wait for each other here; the later one then finds the row
   * of the earlier one, alive, and changes nothing.
   */
  private static Statement report() {

    return Statement.ofRows(
        insertInto(WORKER)
            .columns(WORKER.WORKER_ID, WORKER.DISPLAY_NAME, WORKER.EPOCH, WORKER.IDLE_UNTIL)
            .select(
                select(WORKER_ID, DISPLAY_NAME, EPOCH, when(IDLE, after(NOW)).otherwise(NEVER))
                    .from(STORE)
                    .where(StoreSql.IS_OURS))
            .onConflict(WORKER.WORKER_ID)
            .doUpdate()
            .set(WORKER.HEARTBEAT_AT, NOW)
            .set(WORKER.IDLE_UNTIL, excluded(WORKER.IDLE_UNTIL))
            .returning(DRAINS));
  }

  private static Statement leave() {
    return Statement.of(
        update(WORKER)
            .set(WORKER.STOPPED_AT, NOW)
            .set(WORKER.IDLE_UNTIL, NEVER)
            .where(WORKER.WORKER_ID.eq(WORKER_ID)));
  }

  /** Returns when a worker that was seen at this time counts as dead. */
  private static Field<Instant> after(Field<Instant> seen) {
    return field("({0} + {1} * interval '1 microsecond')", SQLDataType.INSTANT, seen, LIFE);
  }
}
