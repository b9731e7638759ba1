package dev.handofffence.internal.admin;

import static dev.handofffence.generated.Tables.FAILOVER;
import static dev.handofffence.generated.Tables.SERVER;

import dev.handofffence.Problem;
import dev.handofffence.internal.sql.Binds;
import dev.handofffence.internal.sql.RoundTrip;
import dev.handofffence.internal.sql.Row;
import dev.handofffence.internal.sql.Script;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.function.BiConsumer;
import javax.sql.DataSource;

/** Configures failover detection, and diagnoses failovers and replication settings. */
final class Replication {
  private Replication() {}

  static void configure(DataSource owner, Script setting, boolean enabled) {
    SchemaInspection.of(owner).requireUsable();
    RoundTrip roundTrip =
        new RoundTrip().add(setting, new Binds().set(ReplicationSql.ENABLED, enabled));
    OwnerConnection.with(
        owner, "Configuring failover detection", connection -> roundTrip.send(connection, null));
  }

  /** Reports each finding with its fix. Only the last check requires the owner role. */
  static void diagnose(Connection connection, BiConsumer<String, String> report)
      throws SQLException {
    diagnoseSettings(RoundTrip.query(connection, ReplicationSql.SETTINGS).single(), report);
    for (Row row : RoundTrip.query(connection, ReplicationSql.UNACKNOWLEDGED)) {
      report.accept(
          "Failover %d (%s) at %s may have lost commits; %d jobs became ambiguous."
              .formatted(
                  row.get(FAILOVER.FAILOVER_ID),
                  row.get(FAILOVER.KIND),
                  row.get(FAILOVER.DETECTED_AT),
                  row.get(FAILOVER.AMBIGUOUS_JOBS)),
          Problem.FAILOVER_DETECTED.fix());
    }
    String pending =
        RoundTrip.query(connection, ReplicationSql.PENDING)
            .single()
            .get(ReplicationSql.PENDING_KIND);
    if (pending != null) {
      report.accept(
          "No worker has connected since a failover or restore (" + pending + ").",
          "Start a worker. It marks the jobs that could have run as ambiguous before it claims any.");
    }
  }

  private static void diagnoseSettings(Row server, BiConsumer<String, String> report) {
    boolean isAsynchronous = server.get(ReplicationSql.STANDBY_NAMES).isBlank();
    if (isAsynchronous && server.get(SERVER.SYNCHRONOUS)) {
      report.accept(
          "Synchronous replication is declared, but synchronous_standby_names is empty:"
              + " a failover can repeat effects unnoticed.",
          "Set synchronous_standby_names, or run fence failover configure --synchronous=false.");
    } else if (isAsynchronous && server.get(ReplicationSql.HAS_STANDBYS)) {
      report.accept(
          "All standbys are asynchronous: a failover can lose enqueues and cancellations.",
          "Set synchronous_standby_names, or review the limits in docs/high-availability.md.");
    }
    if (server.get(SERVER.TIMELINE) == null && !server.get(SERVER.USE_SENTINEL)) {
      report.accept(
          "The server does not expose its WAL timeline, so failovers are not detected.",
          "Run fence failover configure --sentinel=true.");
    }
  }
}
