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
 * Notifications that there may be Work: without a payload, and a hint only.
 *
 * <p>PostgreSQL commits transactions that notify one after the other, so a transaction notifies
 * only while a worker says that it is idle.
 */
public final class WakeSql {

  private static final String CHANNEL = "durable_work";

  /** Makes the session hear notifications. */
  public static final Statement LISTEN = Statement.ofText("LISTEN " + CHANNEL);

  /** Ends that, before a pool gets the session back. */
  public static final Statement UNLISTEN = Statement.ofText("UNLISTEN " + CHANNEL);

  /** The last statement of each trip that makes Work due: workers hear it when it commits. */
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

  /**
   * Waits for notifications on a connection that listens and that no other thread uses.
   *
   * @return the number of notifications that have come
   */
  public static int await(Connection listening, Duration most) throws SQLException {
    var notifications =
        listening
            .unwrap(PGConnection.class)
            .getNotifications(Math.toIntExact(Math.max(1, most.toMillis())));
    return notifications == null ? 0 : notifications.length;
  }
}
