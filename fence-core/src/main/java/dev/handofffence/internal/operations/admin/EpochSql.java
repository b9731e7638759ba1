package dev.handofffence.internal.operations.admin;

import static dev.handofffence.generated.Tables.EPOCH;
import static dev.handofffence.generated.Tables.LIVE_WORKER;
import static dev.handofffence.generated.Tables.STORE;
import static dev.handofffence.generated.Tables.WORKER;
import static org.jooq.impl.DSL.condition;
import static org.jooq.impl.DSL.inline;
import static org.jooq.impl.DSL.name;
import static org.jooq.impl.DSL.param;
import static org.jooq.impl.DSL.select;
import static org.jooq.impl.DSL.update;
import static org.jooq.impl.DSL.with;

import dev.handofffence.generated.Routines;
import dev.handofffence.generated.routines.AddFailover;
import dev.handofffence.internal.command.CommandSql;
import dev.handofffence.internal.sql.Columns;
import dev.handofffence.internal.sql.FunctionCall;
import dev.handofffence.internal.sql.InsertSelect;
import dev.handofffence.internal.sql.Script;
import dev.handofffence.internal.sql.SessionSettings;
import dev.handofffence.internal.sql.Statement;
import dev.handofffence.internal.store.StoreCheck;
import dev.handofffence.internal.store.StoreSql;
import java.time.Instant;
import java.util.UUID;
import org.jooq.Field;
import org.jooq.Param;
import org.jooq.impl.SQLDataType;

/** The statements of an epoch rotation. */
final class EpochSql {
  static final Param<UUID> NEXT = param("next_epoch", SQLDataType.UUID);
  static final Param<UUID> EXPECTED = param("expected_epoch", SQLDataType.UUID);

  /** Activates the next epoch if the expected one is still active. */
  static final Script ROTATE = StoreSql.change(activate(), recordFailover());

  private static final Field<Instant> SERVER_START =
      SessionSettings.function("pg_postmaster_start_time", SQLDataType.INSTANT);

  /**
   * Lists the live workers of the expected epoch that are connected to this server. If there are
   * any, an unforced rotation is refused, because the operator may have chosen the wrong database.
   * A worker counts as connected while its session holds an advisory lock. One behind a pooler
   * takes no such lock, so its heartbeat counts instead. That heartbeat must be newer than the
   * server's start, because a copy that was just restored from a snapshot has recent heartbeats
   * too.
   */
  static final Statement CONNECTED_WORKERS =
      Statement.ofRows(
          select(WORKER.DISPLAY_NAME)
              .from(WORKER)
              .where(WORKER.STOPPED_AT.isNull())
              .and(WORKER.EPOCH.eq(EXPECTED))
              .and(WORKER.WORKER_ID.in(select(LIVE_WORKER.WORKER_ID).from(LIVE_WORKER)))
              .and(
                  condition(WORKER.POOLED)
                      .and(WORKER.HEARTBEAT_AT.gt(SERVER_START))
                      .or(Routines.hasSession(WORKER.WORKER_ID)))
              .orderBy(WORKER.DISPLAY_NAME));

  private EpochSql() {}

  /**
   * Records the rotation as a failover, because the database may have been restored. The SQL
   * function also stores the server's current identity, so a change of server that nobody has
   * recorded yet needs no second record. {@code LOST_SINCE} is null, so the function determines
   * since when claims may have been lost, from the heartbeats and claims that have survived.
   */
  private static Statement recordFailover() {
    return Statement.of(
        select(
                new FunctionCall(new AddFailover())
                    .set(AddFailover.FAILOVER_KIND, inline("rotation"))
                    .set(AddFailover.LOST_SINCE, inline(null, SQLDataType.INSTANT))
                    .build())
            .from(STORE)
            .where(STORE.ACTIVE_EPOCH.eq(NEXT)));
  }

  /**
   * Updates {@code durable.store} and records the rotation in {@code durable.epoch}, in one
   * statement. It changes nothing if the expected epoch is no longer active, or if the schema is
   * too old or too new for this release of the library.
   */
  private static Statement activate() {
    var activated =
        name("activated")
            .as(
                update(STORE)
                    .set(STORE.ACTIVE_EPOCH, NEXT)
                    .set(STORE.EPOCH_NO, STORE.EPOCH_NO.plus(inline(1)))
                    .where(STORE.ACTIVE_EPOCH.eq(EXPECTED))
                    .and(STORE.MIN_WRITER_VERSION.le(inline(StoreCheck.SCHEMA_VERSION)))
                    .and(STORE.SCHEMA_VERSION.ge(inline(StoreCheck.SCHEMA_VERSION)))
                    .returning(STORE.EPOCH_NO));
    return Statement.of(
        new InsertSelect()
            .set(EPOCH.EPOCH_NO, Columns.column(activated, STORE.EPOCH_NO))
            .set(EPOCH.EPOCH_, NEXT)
            .set(EPOCH.PREVIOUS_EPOCH, EXPECTED)
            .set(EPOCH.ACTOR, CommandSql.ACTOR)
            .set(EPOCH.REASON, CommandSql.REASON)
            .build(with(activated).insertInto(EPOCH), select -> select.from(activated)));
  }
}
