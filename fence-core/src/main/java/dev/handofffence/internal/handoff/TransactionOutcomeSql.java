package dev.handofffence.internal.handoff;

import static dev.handofffence.generated.Tables.PERMIT;
import static org.jooq.impl.DSL.coalesce;
import static org.jooq.impl.DSL.field;
import static org.jooq.impl.DSL.inline;
import static org.jooq.impl.DSL.param;
import static org.jooq.impl.DSL.select;

import dev.handofffence.generated.tables.records.StoreRecord;
import dev.handofffence.internal.sql.Binds;
import dev.handofffence.internal.sql.Results;
import dev.handofffence.internal.sql.RoundTrip;
import dev.handofffence.internal.sql.Row;
import dev.handofffence.internal.sql.Script;
import dev.handofffence.internal.sql.SessionSettings;
import dev.handofffence.internal.sql.Statement;
import dev.handofffence.internal.store.ScopeKey;
import dev.handofffence.internal.store.StoreSql;
import dev.handofffence.internal.store.TransactionId;
import java.sql.Connection;
import java.sql.SQLException;
import org.jooq.Field;
import org.jooq.Param;
import org.jooq.impl.SQLDataType;
import org.jspecify.annotations.Nullable;

/** Queries the status of a transaction and the identity of the server. */
final class TransactionOutcomeSql {

  private static final Param<String> SCOPES = param("scopes", SQLDataType.VARCHAR);
  private static final Param<String> TRANSACTION_ID = param("transaction_id", SQLDataType.VARCHAR);
  private static final Param<String> HANDOFF_ID = param("handoff_id", SQLDataType.VARCHAR);

  private static final Field<Boolean> IN_RECOVERY =
      SessionSettings.function("pg_is_in_recovery", SQLDataType.BOOLEAN).as("in_recovery");

  private static final Field<String> STATUS = status(TRANSACTION_ID).as("status");
  private static final Field<String> HANDOFF_STATUS = status(HANDOFF_ID).as("handoff_status");

  /** -1 if the permit no longer exists. */
  private static final Field<Long> LAST_LOCKER =
      coalesce(
              field(
                  select(HandoffRowsSql.LAST_LOCKER).from(PERMIT).where(HandoffRowsSql.PERMIT_KEY)),
              inline(-1L))
          .as("last_locker");

  private static final Statement READ_RECOVERY = Statement.ofRows(select(IN_RECOVERY));
  private static final Statement READ_STATUS =
      Statement.ofRows(select(STATUS, HANDOFF_STATUS, LAST_LOCKER));

  private static final Script IDENTIFY = Script.of(StoreSql.READ, READ_RECOVERY);

  private static final Script QUERY =
      Script.of(
          Statement.of(select(SessionSettings.setLocally(StoreSql.SCOPES, SCOPES))), READ_STATUS);

  private TransactionOutcomeSql() {}

  private static Field<String> status(Param<String> id) {
    return field("pg_catalog.pg_xact_status({0}::text::xid8)", SQLDataType.VARCHAR, id);
  }

  /**
   * The query result.
   *
   * @param status the transaction's {@code pg_xact_status}, or null if unknown
   * @param handoffStatus the status of the subtransaction that locked the permit
   * @param lastLocker the permit's {@code xmax}, or -1 if unknown
   */
  record ServerStatus(
      @Nullable StoreRecord store,
      boolean inRecovery,
      @Nullable String status,
      @Nullable String handoffStatus,
      long lastLocker) {}

  /** Takes one round trip. Fails with SQLSTATE 22023 if the server never assigned the id. */
  static ServerStatus query(Connection connection, TransactionId transaction) throws SQLException {
    long scopeKey = ScopeKey.of(transaction.scope());
    Binds binds =
        HandoffRowsSql.keys(scopeKey, transaction.workId(), transaction.leaseGeneration())
            .set(SCOPES, "{" + scopeKey + "}")
            .set(TRANSACTION_ID, Long.toUnsignedString(transaction.value()))
            .set(HANDOFF_ID, Long.toUnsignedString(handoffId(transaction)));
    Results rows =
        new RoundTrip().add(IDENTIFY, new Binds()).add(QUERY, binds).send(connection, null);
    Row result = rows.of(READ_STATUS).single();
    return result(rows, result.get(STATUS), result.get(HANDOFF_STATUS), result.get(LAST_LOCKER));
  }

  /** Widens the 32-bit {@code xmax}. A subtransaction's id is always above its parent's. */
  private static long handoffId(TransactionId transaction) {
    return transaction.value() + ((transaction.lastLocker() - transaction.value()) & 0xFFFFFFFFL);
  }

  /** Queries only the identity of the server. */
  static ServerStatus identify(Connection connection) throws SQLException {
    return result(
        new RoundTrip().add(IDENTIFY, new Binds()).send(connection, null), null, null, -1);
  }

  private static ServerStatus result(
      Results rows, @Nullable String status, @Nullable String handoffStatus, long lastLocker) {
    return new ServerStatus(
        StoreSql.store(rows.of(StoreSql.READ)),
        rows.of(READ_RECOVERY).single().get(IN_RECOVERY),
        status,
        handoffStatus,
        lastLocker);
  }
}
