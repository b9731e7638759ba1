package dev.handofffence.internal.handoff;

import static dev.handofffence.generated.Tables.STORE;
import static dev.handofffence.internal.handoff.HandoffSessionSql.CALLBACK_MARKER;
import static dev.handofffence.internal.handoff.HandoffSessionSql.CALLBACK_SAVEPOINT;
import static dev.handofffence.internal.handoff.HandoffSessionSql.JOB_SCOPES;
import static dev.handofffence.internal.handoff.HandoffSessionSql.MARKER_SETTING;
import static dev.handofffence.internal.handoff.HandoffSessionSql.OPERATION_SAVEPOINT;
import static dev.handofffence.internal.handoff.HandoffSessionSql.require;
import static dev.handofffence.internal.sql.SessionSettings.setLocally;
import static dev.handofffence.internal.sql.SessionSettings.setting;
import static org.jooq.impl.DSL.inline;
import static org.jooq.impl.DSL.select;
import static org.jooq.impl.DSL.when;
import static org.jooq.impl.DSL.with;

import dev.handofffence.internal.sql.Binds;
import dev.handofffence.internal.sql.PlannerSql;
import dev.handofffence.internal.sql.Results;
import dev.handofffence.internal.sql.Row;
import dev.handofffence.internal.sql.Script;
import dev.handofffence.internal.sql.Statement;
import dev.handofffence.internal.store.Claim;
import dev.handofffence.internal.store.StoreIdentity;
import dev.handofffence.internal.store.StoreSql;
import java.util.Optional;
import org.jooq.Condition;
import org.jooq.Field;
import org.jooq.impl.SQLDataType;

/**
 * The full entry: the fence's round trip before the handoff callback (protocol section 6, steps 2
 * to 8). It acquires shared advisory locks on the epoch and then on the scope, locks the job's
 * rows, and inserts the handoff record.
 *
 * <p>Each of the three locking steps is a separate statement. Every statement takes a new snapshot,
 * so it sees the changes that committed while the previous one waited for its lock.
 */
final class HandoffEntrySql {

  static final Condition IS_READ_COMMITTED_READ_WRITE =
      setting("transaction_isolation")
          .eq(inline("read committed"))
          .and(HandoffSessionSql.CURRENT_READ_ONLY.eq(inline("off")));

  /**
   * Reads the session settings and locks the epoch. If the transaction is read-only or not READ
   * COMMITTED, the statement fails without locking. It also clears the marker setting, so that a
   * value in it can only mean that the next statement has verified the store.
   */
  private static final Statement CHECK_SESSION_AND_LOCK_EPOCH =
      Statement.ofRows(
          select(HandoffSessionSql.COLUMNS)
              .select(
                  HandoffTimeoutsSql.ANY_UNBOUNDED,
                  require(
                          when(IS_READ_COMMITTED_READ_WRITE, StoreSql.EPOCH_LOCK).isNotNull(),
                          "UNSUPPORTED_TRANSACTION_MODE")
                      .as("epoch_lock"))
              .select(
                  setLocally(StoreSql.SCOPES, JOB_SCOPES).as("work_scopes"),
                  setLocally(MARKER_SETTING, inline("")).as("no_marker")));

  /**
   * Locks the scope if the store ID, epoch and schema version are the expected ones. In that case
   * it also passes the epoch number to the next statement, in a transaction-local setting ({@link
   * HandoffSessionSql#MARKER_SETTING}).
   */
  private static final Statement LOCK_SCOPE_IF_STORE_MATCHES =
      Statement.of(
          select(
                  HandoffRowsSql.SCOPE_LOCK,
                  setLocally(MARKER_SETTING, STORE.EPOCH_NO.cast(SQLDataType.VARCHAR)))
              .select(PlannerSql.DISABLE_SEQSCAN)
              .from(STORE)
              .where(StoreSql.IS_USABLE));

  /**
   * Puts the handoff's random ID into the marker setting, after the last savepoint. If the callback
   * rolls back to one of the fence's savepoints, PostgreSQL reverts the setting, and the check
   * after the callback notices that.
   */
  private static final Field<String> SET_CALLBACK_MARKER =
      setLocally(MARKER_SETTING, CALLBACK_MARKER).as("mark");

  /**
   * Locks the job's rows and checks them. Returns the first reason to refuse the handoff, if any.
   */
  private static final Statement LOCK_ROWS =
      Statement.ofRows(
          select(HandoffRowsSql.REFUSAL, PlannerSql.RESTORE_SEQSCAN)
              .from(HandoffRowsSql.LOCKED_ROWS));

  /**
   * With its autosave option, the driver sets a savepoint of its own before a script, and may
   * release it afterward, which would also release the fence's savepoints. The driver sets none if
   * the script starts with SAVEPOINT, so that statement must come first.
   */
  static final Script SCRIPT =
      Script.of(
          OPERATION_SAVEPOINT.set(),
          CHECK_SESSION_AND_LOCK_EPOCH,
          LOCK_SCOPE_IF_STORE_MATCHES,
          LOCK_ROWS,
          CALLBACK_SAVEPOINT.set(),
          Statement.of(with(HandoffRowsSql.RECORD).select(SET_CALLBACK_MARKER)));

  /** {@link #SCRIPT} in a transaction that was begun for the handoff. */
  static final Script CONFIGURE_AND_ENTER =
      Script.of(StoreSql.SET_READ_COMMITTED, Statement.of(select(HandoffTimeoutsSql.SET)))
          .then(SCRIPT);

  private HandoffEntrySql() {}

  static Binds bind(Claim claim, StoreIdentity store, HandoffTimeouts timeouts, long handoffId) {
    Binds binds = StoreSql.bind(HandoffRowsSql.bind(claim), store);
    return HandoffTimeoutsSql.bind(binds, timeouts)
        .set(HandoffRowsSql.HANDOFF_ID, handoffId)
        .set(CALLBACK_MARKER, HandoffSessionSql.callbackMarker(handoffId));
  }

  /** Converts the results of {@link #SCRIPT}. */
  static EntryState read(Results results) {
    Row session = results.of(CHECK_SESSION_AND_LOCK_EPOCH).single();
    Optional<Row> locked = results.of(LOCK_ROWS).optional();
    return new EntryState(
        session,
        locked.isPresent(),
        locked.map(row -> row.get(HandoffRowsSql.REFUSAL)).map(RowRefusal::valueOf).orElse(null),
        session.get(HandoffTimeoutsSql.ANY_UNBOUNDED));
  }
}
