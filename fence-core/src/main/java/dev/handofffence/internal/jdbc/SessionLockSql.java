package dev.handofffence.internal.jdbc;

import static org.jooq.impl.DSL.condition;
import static org.jooq.impl.DSL.field;
import static org.jooq.impl.DSL.param;
import static org.jooq.impl.DSL.select;
import static org.jooq.impl.DSL.unnest;

import dev.handofffence.internal.sql.Binds;
import dev.handofffence.internal.sql.Columns;
import dev.handofffence.internal.sql.RoundTrip;
import dev.handofffence.internal.sql.SessionSettings;
import dev.handofffence.internal.sql.Statement;
import java.sql.Connection;
import java.sql.SQLException;
import org.jooq.Field;
import org.jooq.Param;
import org.jooq.Table;
import org.jooq.impl.SQLDataType;
import org.postgresql.PGConnection;

/**
 * Shared advisory locks that last as long as a database session, and block nobody. A worker holds
 * one for its ID. PostgreSQL keeps the lock while the worker is frozen, and releases it when the
 * worker's sessions end. Other processes can thus tell a frozen worker, which may still send, from
 * a dead one.
 */
public final class SessionLockSql {

  private static final Param<Long[]> KEYS = param("keys", SQLDataType.BIGINT.array());
  private static final Table<?> LOCKS = unnest(KEYS).as("locks", "key");
  private static final Field<Long> KEY = Columns.named("key", SQLDataType.BIGINT);
  private static final Param<Integer> DRIVER_PID = param("driver_pid", SQLDataType.INTEGER);

  /**
   * Whether the connection goes through a pooler such as PgBouncer. A pooler tells the driver an
   * invented process ID, which differs from the session's. Requires {@link #bind}.
   */
  public static final Field<Boolean> IS_POOLED =
      field(SessionSettings.function("pg_backend_pid", SQLDataType.INTEGER).ne(DRIVER_PID));

  /**
   * Takes the locks, unless the connection goes through a pooler. There, they would stay with a
   * session that other clients use.
   */
  private static final Statement LOCK =
      Statement.ofRows(
          select(
                  SessionSettings.function("pg_try_advisory_lock_shared", SQLDataType.BOOLEAN, KEY)
                      .as("locked"))
              .from(LOCKS)
              .where(condition(IS_POOLED).not()));

  private static final Statement UNLOCK =
      Statement.ofRows(
          select(
                  SessionSettings.function("pg_advisory_unlock_shared", SQLDataType.BOOLEAN, KEY)
                      .as("unlocked"))
              .from(LOCKS));

  private SessionLockSql() {}

  public static Binds bind(Binds binds, Connection connection) throws SQLException {
    return binds.set(DRIVER_PID, connection.unwrap(PGConnection.class).getBackendPID());
  }

  /** Returns false, without locking, if the connection goes through a pooler. */
  static boolean lock(Connection connection, long[] keys) throws SQLException {
    return !RoundTrip.query(connection, LOCK, bind(new Binds().set(KEYS, keys), connection))
        .isEmpty();
  }

  static void unlock(Connection connection, long[] keys) throws SQLException {
    RoundTrip.query(connection, UNLOCK, new Binds().set(KEYS, keys));
  }
}
