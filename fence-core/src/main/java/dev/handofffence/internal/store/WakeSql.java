package dev.handofffence.internal.store;

import static dev.handofffence.generated.Tables.WORKER;
import static dev.handofffence.internal.sql.JooqCompat.exists;
import static org.jooq.impl.DSL.inline;
import static org.jooq.impl.DSL.select;
import static org.jooq.impl.DSL.selectOne;

import dev.handofffence.internal.sql.SessionSettings;
import dev.handofffence.internal.sql.Statement;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import org.jooq.impl.SQLDataType;
import org.postgresql.PGConnection;

/**
 * Wakes workers with LISTEN/NOTIFY. A notification is only a hint and has no payload.
 *
 * <p>PostgreSQL serializes the commits of notifying transactions, so notifications are sent only
 * while a worker is idle.
 */
public final class WakeSql {

  private static final String CHANNEL = "durable_work";

  public static final Statement LISTEN = Statement.ofText("LISTEN " + CHANNEL);

  /** Must run before the connection is returned to a pool. */
  public static final Statement UNLISTEN = Statement.ofText("UNLISTEN " + CHANNEL);

  /** Ends each round trip that makes a job due. The notification is delivered on commit. */
  public static final Statement NOTIFY_IF_IDLE =
      Statement.of(
          select(
                  SessionSettings.function(
                      "pg_notify", SQLDataType.OTHER, inline(CHANNEL), inline("")))
              .where(
                  exists(
                      selectOne()
                          .from(WORKER)
                          .where(
                              WORKER.IDLE_UNTIL.gt(
                                  SessionSettings.function(
                                      "statement_timestamp", SQLDataType.INSTANT))))));

  private WakeSql() {}

  /** Waits for notifications on a dedicated connection, and returns how many arrived. */
  public static int await(Connection listening, Duration timeout) throws SQLException {
    var notifications =
        listening
            .unwrap(PGConnection.class)
            .getNotifications(Math.toIntExact(Math.max(1, timeout.toMillis())));
    return notifications == null ? 0 : notifications.length;
  }
}
