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
import dev.handofffence.internal.sql.RoundTrip;
import dev.handofffence.internal.sql.Rows;
import dev.handofffence.internal.sql.Script;
import dev.handofffence.internal.sql.Statement;
import dev.handofffence.internal.store.StoreIdentity;
import dev.handofffence.internal.store.StoreSql;
import java.sql.SQLException;
import java.util.List;
import org.jooq.Condition;
import org.jooq.Param;
import org.jooq.impl.SQLDataType;
import org.jspecify.annotations.Nullable;

/**
 * The one round trip before the callback: both savepoints, every lock in the global order, and the
 * facts (protocol section 6, numbers 2 to 8).
 */
final class HandoffEntrySql {

  private static final Param<String> SCOPES = param("scopes", SQLDataType.VARCHAR);
  private static final Param<String> MARK = param("mark", SQLDataType.VARCHAR);

  private static final Condition IS_READ_COMMITTED_READ_WRITE =
      setting("transaction_isolation")
          .eq(inline("read committed"))
          .and(HandoffSessionSql.READ_ONLY.eq(inline("off")));

  /** Fails with 22012 in a transaction in which a fence cannot work, before anything is locked. */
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
              .where(StoreSql.IS_OURS));

  private static final Statement MARK_CALLBACK =
      Statement.ofRows(
          select(LAST_LOCKER, setLocally(MARKER_SETTING, MARK).as("mark"))
              .from(PERMIT)
              .where(HandoffRowsSql.PERMIT_KEY));

  /** The text SAVEPOINT in front keeps the driver's own autosave away, as SET TRANSACTION does. */
  private static final Statement SAVEPOINT = Statement.ofText("SAVEPOINT durable_op");

  private static final Script LOCKS =
      Script.of(
          READ_SESSION_AND_LOCK_EPOCH,
          LOCK_SCOPE_OF_OUR_STORE,
          HandoffRowsSql.LOCK,
          Statement.ofText("SAVEPOINT durable_cb"),
          MARK_CALLBACK);

  private static final Script ENTRY = Script.of(SAVEPOINT).then(LOCKS);

  private static final Script ENTRY_WITH_TIMEOUTS =
      Script.of(SAVEPOINT, Statement.of(select(HandoffTimeoutsSql.SET))).then(LOCKS);

  /** Begins with the settings of the library's own transactions, whatever pool or role have set. */
  private static final Script BEGINNING_AND_ENTRY =
      Script.of(
              Statement.ofText("SET TRANSACTION ISOLATION LEVEL READ COMMITTED"),
              Statement.of(select(StoreSql.flushesCommit(true)).select(HandoffTimeoutsSql.SET)))
          .then(ENTRY);

  private HandoffEntrySql() {}

  /**
   * Enters; what it locked stays until the caller's transaction ends or {@link
   * HandoffExitSql#withdraw} undoes it.
   */
  static HandoffFacts enter(HandoffContext call, Claim claim, StoreIdentity store)
      throws SQLException {
    Binds binds =
        StoreSql.bind(HandoffRowsSql.bind(claim), store)
            .set("scopes", scopes(claim))
            .set("mark", call.mark());
    Script entry =
        switch (call.owner()) {
          case CALLER -> ENTRY;
          case FRAMEWORK -> ENTRY_WITH_TIMEOUTS;
          case LIBRARY -> BEGINNING_AND_ENTRY;
        };
    return facts(
        new RoundTrip()
            .add(entry, HandoffTimeoutsSql.bind(binds, call.invocation().settings().timeouts()))
            .executePrepared(call.transaction().session(), call.guard()));
  }

  /** Returns the setting that shows the rows of the claim's scope. */
  static String scopes(Claim claim) {
    return "{" + claim.scopeKey() + "}";
  }

  private static HandoffFacts facts(List<Rows> rows) {
    Rows judged = rows.get(1);
    Rows permit = rows.get(2);
    return new HandoffFacts(
        HandoffSessionSql.session(rows.get(0).get(0)),
        !judged.isEmpty(),
        judged.isEmpty() ? null : refusal(judged.get(0).get(HandoffRowsSql.REFUSAL)),
        permit.isEmpty() ? 0 : permit.get(0).get(LAST_LOCKER));
  }

  private static @Nullable RowRefusal refusal(@Nullable String name) {
    return name == null ? null : RowRefusal.valueOf(name);
  }
}
