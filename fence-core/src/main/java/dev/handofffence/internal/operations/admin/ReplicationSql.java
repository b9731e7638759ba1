package dev.handofffence.internal.operations.admin;

import static dev.handofffence.generated.Tables.FAILOVER;
import static dev.handofffence.generated.Tables.SERVER;
import static dev.handofffence.generated.Tables.SERVER_START;
import static org.jooq.impl.DSL.field;
import static org.jooq.impl.DSL.insertInto;
import static org.jooq.impl.DSL.param;
import static org.jooq.impl.DSL.select;
import static org.jooq.impl.DSL.update;

import dev.handofffence.internal.sql.Script;
import dev.handofffence.internal.sql.SessionSettings;
import dev.handofffence.internal.sql.Statement;
import dev.handofffence.internal.store.ServerSql;
import dev.handofffence.internal.store.StoreSql;
import org.jooq.Field;
import org.jooq.Param;
import org.jooq.impl.SQLDataType;

/** Reads and changes the settings for failover detection. */
final class ReplicationSql {
  static final Param<Boolean> ENABLED = param("enabled", SQLDataType.BOOLEAN);

  /**
   * Detects and handles any failover that has already happened. This statement runs before a
   * setting is changed, so that the new setting cannot hide that failover.
   */
  private static final Statement PREAMBLE =
      Statement.of(select(StoreSql.durableCommit(), StoreSql.EPOCH_LOCK, ServerSql.CHECK));

  static final Script SET_SYNCHRONOUS =
      Script.of(PREAMBLE, Statement.of(update(SERVER).set(SERVER.SYNCHRONOUS, ENABLED)));

  /**
   * Turns snapshot detection on or off. Detection relies on a row in the unlogged table {@code
   * server_start}, which PostgreSQL empties when it starts after a crash or from a snapshot. A
   * missing row counts as a failover, so the script inserts it. Otherwise, turning detection on
   * could itself look like one.
   */
  static final Script SET_DETECT_SNAPSHOTS =
      Script.of(
          PREAMBLE,
          Statement.of(update(SERVER).set(SERVER.DETECT_SNAPSHOTS, ENABLED)),
          Statement.of(insertInto(SERVER_START).defaultValues().onConflictDoNothing()));

  /**
   * Whether a physical standby is connected. The query does not read {@code sync_state}, because
   * reading that column requires the {@code pg_monitor} role.
   */
  static final Field<Boolean> HAS_STANDBYS =
      field(
              "exists (select from pg_catalog.pg_stat_replication r where r.pid not in"
                  + " (select active_pid from pg_catalog.pg_replication_slots where slot_type = 'logical' and active))",
              SQLDataType.BOOLEAN)
          .as("has_standbys");

  static final Field<String> STANDBY_NAMES =
      SessionSettings.setting("synchronous_standby_names").as("standby_names");

  static final Statement SETTINGS =
      Statement.ofRows(
          select(
                  SERVER.TIMELINE,
                  SERVER.SYNCHRONOUS,
                  SERVER.DETECT_SNAPSHOTS,
                  HAS_STANDBYS,
                  STANDBY_NAMES)
              .from(SERVER));

  static final Statement UNACKNOWLEDGED =
      Statement.ofRows(
          select(FAILOVER.FAILOVER_ID, FAILOVER.KIND, FAILOVER.DETECTED_AT, FAILOVER.IS_COPY)
              .from(FAILOVER)
              .where(FAILOVER.ACKNOWLEDGED_AT.isNull())
              .orderBy(FAILOVER.FAILOVER_ID));

  private ReplicationSql() {}
}
