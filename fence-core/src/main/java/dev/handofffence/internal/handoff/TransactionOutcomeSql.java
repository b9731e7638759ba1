package dev.handofffence.internal.handoff;

import static dev.handofffence.generated.Tables.PERMIT;
import static org.jooq.impl.DSL.coalesce;
import static org.jooq.impl.DSL.field;
import static org.jooq.impl.DSL.inline;
import static org.jooq.impl.DSL.param;
import static org.jooq.impl.DSL.select;

import dev.handofffence.generated.tables.records.StoreRecord;
import dev.handofffence.internal.sql.Binds;
import dev.handofffence.internal.sql.RoundTrip;
import dev.handofffence.internal.sql.Row;
import dev.handofffence.internal.sql.Rows;
import dev.handofffence.internal.sql.Script;
import dev.handofffence.internal.sql.SessionSettings;
import dev.handofffence.internal.sql.Statement;
import dev.handofffence.internal.store.ScopeKey;
import dev.handofffence.internal.store.StoreSql;
import dev.handofffence.internal.store.TransactionId;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import org.jooq.Field;
import org.jooq.Param;
import org.jooq.impl.SQLDataType;
import org.jspecify.annotations.Nullable;

/** Asks what became of a transaction, together with whom is asked. */
final class TransactionOutcomeSql {

  private static final Param<String> SCOPES = param("scopes", SQLDataType.VARCHAR);

  private static final Field<Boolean> IN_RECOVERY =
      SessionSettings.function("pg_is_in_recovery", SQLDataType.BOOLEAN).as("in_recovery");

  private static final Field<String> STATUS = status("transaction_id").as("status");
  private static final Field<String> HANDOFF_STATUS = status("handoff_id").as("handoff_status");

  /** -1 when there is no permit any more. */
  private static final Field<Long> LAST_LOCKER =
      coalesce(
              field(
                  select(HandoffRowsSql.LAST_LOCKER).from(PERMIT).where(HandoffRowsSql.PERMIT_KEY)),
              inline(-1L))
          .as("last_locker");

  private static final Script IDENTIFY =
      Script.of(StoreSql.READ, Statement.ofRows(select(IN_RECOVERY)));

  private static final Script ASK =
      Script.of(
          Statement.of(select(SessionSettings.setLocally(StoreSql.SCOPES, SCOPES))),
          Statement.ofRows(select(STATUS, HANDOFF_STATUS, LAST_LOCKER)));

  private TransactionOutcomeSql() {}

  private static Field<String> status(String parameter) {
    Param<String> id = param(parameter, SQLDataType.VARCHAR);
    return field("pg_catalog.pg_xact_status({0}::text::xid8)", SQLDataType.VARCHAR, id);
  }

  /**
   * Answer of a server about a transaction.
   *
   * @param status as PostgreSQL words it; null when it no longer remembers, or was not asked
   * @param handoffStatus that of the savepoint in which the handoff locked its permit
   * @param lastLocker what the permit names as its last locker; -1 when there is none, or it was
   *     not asked
   */
  record Answer(
      @Nullable StoreRecord store,
      boolean inRecovery,
      @Nullable String status,
      @Nullable String handoffStatus,
      long lastLocker) {}

  /** Asks in one round trip. Fails with 22023 for an id that the server has never given out. */
  static Answer ask(Connection connection, TransactionId transaction) throws SQLException {
    long scopeKey = ScopeKey.of(transaction.scope());
    Binds binds =
        new Binds()
            .set("scopes", "{" + scopeKey + "}")
            .set("scope_key", scopeKey)
            .set("work_id", transaction.workId())
            .set("lease_generation", transaction.leaseGeneration())
            .set("transaction_id", Long.toUnsignedString(transaction.value()))
            .set("handoff_id", Long.toUnsignedString(handoffId(transaction)));
    List<Rows> rows =
        new RoundTrip().add(IDENTIFY, new Binds()).add(ASK, binds).send(connection, null);
    Row answer = rows.get(2).get(0);
    return answer(rows, answer.get(STATUS), answer.get(HANDOFF_STATUS), answer.get(LAST_LOCKER));
  }

  /** A row has the lower 32 bits of an id. That of a savepoint is above its transaction's. */
  private static long handoffId(TransactionId transaction) {
    return transaction.value() + ((transaction.lastLocker() - transaction.value()) & 0xFFFFFFFFL);
  }

  /** Asks only who answers. */
  static Answer identify(Connection connection) throws SQLException {
    return answer(
        new RoundTrip().add(IDENTIFY, new Binds()).send(connection, null), null, null, -1);
  }

  private static Answer answer(
      List<Rows> rows, @Nullable String status, @Nullable String handoffStatus, long lastLocker) {
    return new Answer(
        StoreSql.store(rows.get(0)),
        rows.get(1).get(0).get(IN_RECOVERY),
        status,
        handoffStatus,
        lastLocker);
  }
}
