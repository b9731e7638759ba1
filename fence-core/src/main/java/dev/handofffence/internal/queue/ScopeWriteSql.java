package dev.handofffence.internal.queue;

import static org.jooq.impl.DSL.array;
import static org.jooq.impl.DSL.inline;
import static org.jooq.impl.DSL.param;
import static org.jooq.impl.DSL.resultQuery;
import static org.jooq.impl.DSL.select;

import dev.handofffence.internal.sql.Binds;
import dev.handofffence.internal.sql.Columns;
import dev.handofffence.internal.sql.NamedSavepoint;
import dev.handofffence.internal.sql.PlannerSql;
import dev.handofffence.internal.sql.Results;
import dev.handofffence.internal.sql.RoundTrip;
import dev.handofffence.internal.sql.Script;
import dev.handofffence.internal.sql.SessionSettings;
import dev.handofffence.internal.sql.Statement;
import dev.handofffence.internal.store.ServerSql;
import dev.handofffence.internal.store.StoreSql;
import java.sql.Connection;
import java.sql.SQLException;
import org.jooq.Field;
import org.jooq.Param;
import org.jooq.impl.SQLDataType;

/** The statements before and after a {@link ScopeWrite}. */
final class ScopeWriteSql {

  static final NamedSavepoint SAVEPOINT = NamedSavepoint.of("durable_write");

  private static final Param<Long> SCOPE_KEY = param("scope_key", SQLDataType.BIGINT);
  private static final Param<String> CALLERS_SCOPES = param("callers_scopes", SQLDataType.VARCHAR);
  private static final Field<String> SCOPES =
      SessionSettings.ownSetting(StoreSql.SCOPES).as("scopes");
  private static final Statement READ_SCOPES = Statement.ofRows(select(SCOPES));

  /** Long enough to wait for an open handoff, which locks its job until it commits. */
  private static final String LOCK_TIMEOUT = "10s";

  private static final Script LOCK =
      Script.of(
          Statement.of(
              select(
                  StoreSql.EPOCH_LOCK,
                  ServerSql.CHECK,
                  StoreSql.setScope(SCOPE_KEY),
                  SessionSettings.lockShared(SCOPE_KEY),
                  StoreSql.requireCurrentSnapshot(array(SCOPE_KEY)))),
          StoreSql.READ);

  private static final Script BEGIN =
      Script.of(
              StoreSql.SET_READ_COMMITTED,
              Statement.of(
                  select(
                          SessionSettings.setLocally("lock_timeout", inline(LOCK_TIMEOUT)),
                          StoreSql.durableCommit())
                      .select(PlannerSql.USE_INDEXES)))
          .then(LOCK);

  private static final Script ENTER =
      Script.of(SAVEPOINT.set(), READ_SCOPES, PlannerSql.OVERRIDE).then(LOCK);

  private static final Script LEAVE =
      Script.of(
          Statement.of(select(SessionSettings.setLocally(StoreSql.SCOPES, CALLERS_SCOPES))),
          PlannerSql.RESTORE,
          SAVEPOINT.release());

  /** Recognizes a handoff by its locking read of a permit. */
  private static final Statement BLOCKED_HANDOFFS =
      Statement.ofRows(
          resultQuery(
                  """
                  select l.pid from pg_catalog.pg_locks l
                  where l.relation = 'durable.permit'::pg_catalog.regclass and l.mode = 'RowShareLock'
                    and l.database = (select oid from pg_catalog.pg_database where datname = pg_catalog.current_database())
                    and l.pid in (select pid from pg_catalog.pg_locks where not granted)
                  """)
              .coerce(Columns.named("pid", SQLDataType.INTEGER)));

  private ScopeWriteSql() {}

  /** Starts a transaction that the library owns, acquires the locks and reads the store row. */
  static Results begin(Connection transaction, long scopeKey) throws SQLException {
    return send(transaction, BEGIN, new Binds().set(SCOPE_KEY, scopeKey));
  }

  /** Like {@link #begin}, but sets a savepoint and keeps the caller's timeouts. */
  static Results enter(Connection transaction, long scopeKey) throws SQLException {
    return send(transaction, ENTER, new Binds().set(SCOPE_KEY, scopeKey));
  }

  /** Keeps the writes and locks, and restores the caller's settings. */
  static void leave(Connection transaction, Results entered) throws SQLException {
    send(
        transaction,
        LEAVE,
        new Binds().set(CALLERS_SCOPES, entered.of(READ_SCOPES).single().get(SCOPES)));
  }

  static boolean isHandoffBlocked(Connection transaction) throws SQLException {
    return !RoundTrip.query(transaction, BLOCKED_HANDOFFS).isEmpty();
  }

  private static Results send(Connection transaction, Script script, Binds binds)
      throws SQLException {
    return new RoundTrip().add(script, binds).send(transaction, null);
  }
}
