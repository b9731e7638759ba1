package dev.handofffence.internal.handoff;

import static dev.handofffence.generated.Tables.PERMIT;
import static dev.handofffence.generated.Tables.STORE;
import static dev.handofffence.internal.handoff.HandoffRowsSql.LAST_LOCKER;
import static dev.handofffence.internal.handoff.HandoffSessionSql.MARKER_SETTING;
import static dev.handofffence.internal.handoff.HandoffSessionSql.require;
import static dev.handofffence.internal.sql.SessionSettings.setLocally;
import static dev.handofffence.internal.sql.SessionSettings.setting;
import static org.jooq.impl.DSL.inline;
import static org.jooq.impl.DSL.param;
import static org.jooq.impl.DSL.select;
import static org.jooq.impl.DSL.when;

import dev.handofffence.internal.dispatch.Claim;
import dev.handofffence.internal.sql.Binds;
import dev.handofffence.internal.sql.Results;
import dev.handofffence.internal.sql.RoundTrip;
import dev.handofffence.internal.sql.Rows;
import dev.handofffence.internal.sql.Script;
import dev.handofffence.internal.sql.Statement;
import dev.handofffence.internal.store.StoreIdentity;
import dev.handofffence.internal.store.StoreSql;
import java.sql.SQLException;
import org.jooq.Condition;
import org.jooq.Param;
import org.jooq.impl.SQLDataType;
import org.jspecify.annotations.Nullable;

/**
 * The round trip before the callback: sets both savepoints, acquires the locks in order and reads
 * the job's state (protocol section 6, steps 2 to 8).
 */
final class HandoffEntrySql {

  private static final Param<String> SCOPES = param("scopes", SQLDataType.VARCHAR);
  private static final Param<String> MARK = param("mark", SQLDataType.VARCHAR);

  private static final Condition IS_READ_COMMITTED_READ_WRITE =
      setting("transaction_isolation")
          .eq(inline("read committed"))
          .and(HandoffSessionSql.READ_ONLY.eq(inline("off")));

  /** Fails with SQLSTATE 22012, before locking, if the transaction mode is unsupported. */
  private static final Statement READ_SESSION_AND_LOCK_EPOCH =
      Statement.ofRows(
          select(HandoffSessionSql.COLUMNS)
              .select(
                  require(when(IS_READ_COMMITTED_READ_WRITE, StoreSql.EPOCH_LOCK).isNotNull())
                      .as("epoch_lock"),
                  setLocally(StoreSql.SCOPES, SCOPES).as("work_scopes"),
                  setLocally(MARKER_SETTING, inline("")).as("no_marker")));

  private static final Statement LOCK_SCOPE_OF_OUR_STORE =
      Statement.of(
          select(
                  HandoffRowsSql.SCOPE_LOCK,
                  setLocally(MARKER_SETTING, STORE.EPOCH_NO.cast(SQLDataType.VARCHAR)))
              .from(STORE)
              .where(StoreSql.IS_USABLE));

  private static final Statement MARK_CALLBACK =
      Statement.ofRows(
          select(LAST_LOCKER, setLocally(MARKER_SETTING, MARK).as("mark"))
              .from(PERMIT)
              .where(HandoffRowsSql.PERMIT_KEY));

  /** The driver skips autosave for SQL that starts with SAVEPOINT or SET TRANSACTION. */
  private static final Statement SAVEPOINT = HandoffSessionSql.OPERATION_SAVEPOINT.set();

  private static final Script LOCKS =
      Script.of(
          READ_SESSION_AND_LOCK_EPOCH,
          LOCK_SCOPE_OF_OUR_STORE,
          HandoffRowsSql.LOCK,
          HandoffSessionSql.CALLBACK_SAVEPOINT.set(),
          MARK_CALLBACK);

  private static final Script ENTRY = Script.of(SAVEPOINT).then(LOCKS);

  private static final Script ENTRY_WITH_TIMEOUTS =
      Script.of(SAVEPOINT, Statement.of(select(HandoffTimeoutsSql.SET))).then(LOCKS);

  /** Overrides pool and role defaults in a library-managed transaction. */
  private static final Script BEGINNING_AND_ENTRY =
      Script.of(
              Statement.ofText("SET TRANSACTION ISOLATION LEVEL READ COMMITTED"),
              Statement.of(select(StoreSql.flushesCommit(true)).select(HandoffTimeoutsSql.SET)))
          .then(ENTRY);

  private HandoffEntrySql() {}

  /**
   * Executes the round trip. Locks are held until the transaction ends or {@link
   * HandoffExitSql#rollbackCall} is called.
   */
  static EntryState enter(HandoffContext call, Claim claim, StoreIdentity store)
      throws SQLException {
    Binds binds =
        StoreSql.bind(HandoffRowsSql.bind(claim), store)
            .set(SCOPES, scopes(claim))
            .set(MARK, call.mark());
    Script entry =
        switch (call.owner()) {
          case CALLER -> ENTRY;
          case FRAMEWORK -> ENTRY_WITH_TIMEOUTS;
          case LIBRARY -> BEGINNING_AND_ENTRY;
        };
    return entryState(
        new RoundTrip()
            .add(entry, HandoffTimeoutsSql.bind(binds, call.invocation().settings().timeouts()))
            .executePrepared(call.transaction().session(), call.guard()));
  }

  /** Returns the value of {@code durable.scopes} for the claim's scope. */
  static String scopes(Claim claim) {
    return "{" + claim.scopeKey() + "}";
  }

  private static EntryState entryState(Results results) {
    Rows locked = results.of(HandoffRowsSql.LOCK);
    Rows permit = results.of(MARK_CALLBACK);
    return new EntryState(
        HandoffSessionSql.session(results.of(READ_SESSION_AND_LOCK_EPOCH).single()),
        !locked.isEmpty(),
        locked.isEmpty() ? null : refusal(locked.single().get(HandoffRowsSql.REFUSAL)),
        permit.isEmpty() ? 0 : permit.single().get(LAST_LOCKER));
  }

  private static @Nullable RowRefusal refusal(@Nullable String name) {
    return name == null ? null : RowRefusal.valueOf(name);
  }
}
