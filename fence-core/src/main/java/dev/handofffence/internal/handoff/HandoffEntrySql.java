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
import static org.jooq.impl.DSL.field;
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
import dev.handofffence.internal.store.StoreSql;
import java.util.List;
import java.util.Optional;
import org.jooq.Condition;
import org.jooq.Field;
import org.jooq.impl.SQLDataType;

/**
 * The fence's round trip before the handoff callback (protocol section 6, steps 2 to 8). It
 * acquires shared advisory locks on the epoch and then on the scope, locks the job's rows, and
 * inserts the handoff record.
 *
 * <p>Each of the three locking steps is a separate statement. Every statement takes a new snapshot,
 * so it sees the changes that committed while the previous one waited for its lock.
 *
 * <p>A handoff runs either in an <em>application's transaction</em>, which the application began
 * and passed to the fence, or in a transaction that was begun only for the handoff.
 */
final class HandoffEntrySql {

  private static final Condition IS_READ_COMMITTED_READ_WRITE =
      setting("transaction_isolation")
          .eq(inline("read committed"))
          .and(HandoffSessionSql.CURRENT_READ_ONLY.eq(inline("off")));

  private static final List<Field<String>> SET_SCOPE_AND_CLEAR_MARKER =
      List.of(
          setLocally(StoreSql.SCOPES, JOB_SCOPES).as("work_scopes"),
          setLocally(MARKER_SETTING, inline("")).as("no_marker"));

  /**
   * Reads the session settings and locks the epoch in an application's transaction. If the
   * transaction is read-only or not READ COMMITTED, the statement fails without locking.
   */
  private static final Statement CHECK_SESSION_AND_LOCK_EPOCH =
      Statement.ofRows(
          select(HandoffSessionSql.COLUMNS)
              .select(
                  HandoffTimeoutsSql.ANY_UNBOUNDED,
                  require(when(IS_READ_COMMITTED_READ_WRITE, StoreSql.EPOCH_LOCK).isNotNull())
                      .as("epoch_lock"))
              .select(SET_SCOPE_AND_CLEAR_MARKER));

  /**
   * Reads the session settings and locks the epoch in a transaction whose isolation level the fence
   * has just set.
   */
  private static final Statement READ_SESSION_AND_LOCK_EPOCH =
      Statement.ofRows(
          select(HandoffSessionSql.COLUMNS)
              .select(field(StoreSql.EPOCH_LOCK.isNotNull()).as("epoch_lock"))
              .select(SET_SCOPE_AND_CLEAR_MARKER));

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
   * Like {@link #LOCK_ROWS}, but also inserts the handoff record. The locks are still acquired
   * first, because the insert is in an unreferenced CTE, which PostgreSQL executes after the main
   * query.
   */
  private static final Statement LOCK_ROWS_AND_RECORD =
      Statement.ofRows(
          with(HandoffRowsSql.RECORD)
              .select(HandoffRowsSql.REFUSAL, SET_CALLBACK_MARKER, PlannerSql.RESTORE_SEQSCAN)
              .from(HandoffRowsSql.LOCKED_ROWS));

  /**
   * The script for an application's transaction. It must start with SAVEPOINT, which keeps the
   * driver's autosave option from adding a savepoint of its own.
   */
  private static final Script CALLER_ENTRY =
      Script.of(
          OPERATION_SAVEPOINT.set(),
          CHECK_SESSION_AND_LOCK_EPOCH,
          LOCK_SCOPE_IF_STORE_MATCHES,
          LOCK_ROWS,
          CALLBACK_SAVEPOINT.set(),
          Statement.of(with(HandoffRowsSql.RECORD).select(SET_CALLBACK_MARKER)));

  /** The script for a transaction that was begun for this handoff. It needs no savepoints. */
  private static final Script NEW_TRANSACTION_ENTRY =
      Script.of(
          StoreSql.SET_READ_COMMITTED,
          Statement.of(select(HandoffTimeoutsSql.SET)),
          READ_SESSION_AND_LOCK_EPOCH,
          LOCK_SCOPE_IF_STORE_MATCHES,
          LOCK_ROWS_AND_RECORD);

  private HandoffEntrySql() {}

  static Script script(TransactionOwner owner) {
    return owner.needsSavepoints() ? CALLER_ENTRY : NEW_TRANSACTION_ENTRY;
  }

  static Binds bind(Invocation invocation, long handoffId) {
    Binds binds = StoreSql.bind(HandoffRowsSql.bind(invocation.claim()), invocation.store());
    return HandoffTimeoutsSql.bind(binds, invocation.settings().timeouts())
        .set(HandoffRowsSql.HANDOFF_ID, handoffId)
        .set(CALLBACK_MARKER, HandoffSessionSql.callbackMarker(handoffId));
  }

  /** Converts the results of {@link #script}. */
  static EntryState read(TransactionOwner owner, Results results) {
    boolean callerOwned = owner.needsSavepoints();
    Statement readSession =
        callerOwned ? CHECK_SESSION_AND_LOCK_EPOCH : READ_SESSION_AND_LOCK_EPOCH;
    Row session = results.of(readSession).single();
    Optional<Row> locked = results.of(callerOwned ? LOCK_ROWS : LOCK_ROWS_AND_RECORD).optional();
    return new EntryState(
        session,
        locked.isPresent(),
        locked.map(row -> row.get(HandoffRowsSql.REFUSAL)).map(RowRefusal::valueOf).orElse(null),
        callerOwned && session.get(HandoffTimeoutsSql.ANY_UNBOUNDED));
  }
}
