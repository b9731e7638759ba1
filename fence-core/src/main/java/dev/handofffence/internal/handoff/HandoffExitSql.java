package dev.handofffence.internal.handoff;

import static dev.handofffence.generated.Tables.DISPATCH;
import static dev.handofffence.generated.Tables.PERMIT;
import static dev.handofffence.generated.Tables.WORK;
import static dev.handofffence.internal.handoff.HandoffSessionSql.MARKER_SETTING;
import static dev.handofffence.internal.handoff.HandoffSessionSql.require;
import static dev.handofffence.internal.sql.SessionSettings.clock;
import static dev.handofffence.internal.sql.SessionSettings.ownSetting;
import static dev.handofffence.internal.sql.SessionSettings.set;
import static dev.handofffence.internal.sql.SessionSettings.setLocally;
import static org.jooq.impl.DSL.condition;
import static org.jooq.impl.DSL.field;
import static org.jooq.impl.DSL.inline;
import static org.jooq.impl.DSL.param;
import static org.jooq.impl.DSL.select;
import static org.jooq.impl.DSL.selectCount;
import static org.jooq.impl.DSL.when;

import dev.handofffence.Problem;
import dev.handofffence.generated.tables.records.StoreRecord;
import dev.handofffence.internal.dispatch.Claim;
import dev.handofffence.internal.sql.Binds;
import dev.handofffence.internal.sql.PlannerSql;
import dev.handofffence.internal.sql.Results;
import dev.handofffence.internal.sql.RoundTrip;
import dev.handofffence.internal.sql.Row;
import dev.handofffence.internal.sql.Rows;
import dev.handofffence.internal.sql.Script;
import dev.handofffence.internal.sql.SessionSettings;
import dev.handofffence.internal.sql.SqlSession;
import dev.handofffence.internal.sql.Statement;
import dev.handofffence.internal.sql.StatementGuard;
import dev.handofffence.internal.store.StoreSql;
import java.sql.SQLException;
import java.util.List;
import org.jooq.Condition;
import org.jooq.Field;
import org.jooq.Param;
import org.jooq.Table;
import org.jooq.impl.SQLDataType;
import org.jspecify.annotations.Nullable;

/**
 * The round trips after the callback. A failed check divides by zero, which skips the remaining
 * statements. A leading savepoint statement bypasses the driver's autosave.
 */
final class HandoffExitSql {

  private static final Param<String> SCOPES = param("scopes", SQLDataType.VARCHAR);
  private static final Param<String> MARK = param("mark", SQLDataType.VARCHAR);
  private static final Param<String> USER = param("user", SQLDataType.VARCHAR);
  private static final Param<String> SEARCH_PATH = param("search_path", SQLDataType.VARCHAR);
  private static final Param<Long> TRANSACTION_ID = param("transaction_id", SQLDataType.BIGINT);
  private static final Param<String> PRIOR_SCOPES = param("prior_scopes", SQLDataType.VARCHAR);
  private static final Param<String> PRIOR_MARKER = param("prior_marker", SQLDataType.VARCHAR);

  private static final Condition IS_SAME_TRANSACTION =
      HandoffSessionSql.TRANSACTION_ID.eq(TRANSACTION_ID);

  private static final Condition SESSION_IS_UNCHANGED =
      ownSetting(StoreSql.SCOPES)
          .eq(SCOPES)
          .and(ownSetting(MARKER_SETTING).eq(MARK))
          .and(HandoffSessionSql.USER.eq(USER))
          .and(HandoffSessionSql.SEARCH_PATH.eq(SEARCH_PATH))
          .and(HandoffSessionSql.READ_ONLY.eq(inline("off")))
          .and(IS_SAME_TRANSACTION);

  private static final Condition LEASE_IS_LIVE = DISPATCH.LEASE_EXPIRES_AT.gt(clock());

  /**
   * If the caller had no scope, this also clears the session-level value. A callback that set the
   * same scope for the session is undetectable and would leak it into the connection pool.
   */
  private static final List<Field<?>> CHECK_AND_RESTORE =
      List.of(
          require(condition(HandoffRowsSql.HAS_TIME_LEFT).and(SESSION_IS_UNCHANGED)),
          set(StoreSql.SCOPES, PRIOR_SCOPES, field(PRIOR_SCOPES.ne(inline("")))),
          setLocally(MARKER_SETTING, PRIOR_MARKER));

  /** A missing handoff record proves that nothing was sent, so its commit must be durable. */
  private static final Statement CHECK =
      Statement.of(select(CHECK_AND_RESTORE).select(StoreSql.raiseSynchronousCommit()));

  /** Detects a savepoint that the callback replaced: rolling back to it leaves the mark set. */
  private static final Field<Integer> IS_BEFORE_CALLBACK =
      require(ownSetting(MARKER_SETTING).ne(MARK).and(IS_SAME_TRANSACTION));

  private static final Statement RESTORE =
      Statement.of(
          select(
              IS_BEFORE_CALLBACK,
              setLocally(StoreSql.SCOPES, PRIOR_SCOPES),
              setLocally(MARKER_SETTING, PRIOR_MARKER)));

  private static final Statement SET_CHECK = HandoffSessionSql.CHECK_SAVEPOINT.set();
  private static final Statement BACK_TO_CHECK = HandoffSessionSql.CHECK_SAVEPOINT.rollback();
  private static final Statement BACK_TO_CALLBACK = HandoffSessionSql.CALLBACK_SAVEPOINT.rollback();
  private static final Statement BACK_TO_OPERATION =
      HandoffSessionSql.OPERATION_SAVEPOINT.rollback();
  private static final Statement RELEASE_CALLBACK = HandoffSessionSql.CALLBACK_SAVEPOINT.release();
  private static final Statement RELEASE_OPERATION =
      HandoffSessionSql.OPERATION_SAVEPOINT.release();

  private static final Script CHECK_AND_KEEP =
      Script.of(SET_CHECK, CHECK, RELEASE_CALLBACK, RELEASE_OPERATION);

  private static final Script CHECK_AND_COMMIT =
      Script.of(
          SET_CHECK,
          Statement.of(select(CHECK_AND_RESTORE).select(StoreSql.durableCommit())),
          Statement.ofText("COMMIT"));

  private static final Script CHECK_ONLY = Script.of(SET_CHECK, CHECK);

  private static final Script CHECK_AND_UNDO =
      Script.of(SET_CHECK, CHECK, BACK_TO_CALLBACK, RESTORE, RELEASE_CALLBACK, RELEASE_OPERATION);

  private static final Script UNDO =
      Script.of(BACK_TO_CALLBACK, RESTORE, RELEASE_CALLBACK, RELEASE_OPERATION);

  private static final Script ROLLBACK_CALL_AFTER_CALLBACK =
      Script.of(BACK_TO_OPERATION, Statement.of(select(IS_BEFORE_CALLBACK)), RELEASE_OPERATION);

  private static final Script ROLLBACK_CALL = Script.of(BACK_TO_OPERATION, RELEASE_OPERATION);

  private static final Statement READ_SESSION = Statement.ofRows(select(HandoffSessionSql.COLUMNS));

  private static final Script ROLLBACK_CHECK_AND_READ_SESSION =
      Script.of(BACK_TO_CHECK, READ_SESSION);

  /** Expiry is irreversible, so evaluating it again identifies the check that failed. */
  private static final Field<String> TIME_REFUSAL =
      when(
              LEASE_IS_LIVE.and(DISPATCH.DEADLINE_AT.le(clock())),
              inline(Problem.DEADLINE_PASSED.name()))
          .otherwise(inline(Problem.LEASE_EXPIRED.name()))
          .as("refusal");

  private static final Statement READ_TIME_REFUSAL =
      Statement.ofRows(select(TIME_REFUSAL).from(DISPATCH).where(HandoffRowsSql.DISPATCH_KEY));
  private static final Script REFUSE =
      Script.of(BACK_TO_CALLBACK)
          .then(byIndex(READ_TIME_REFUSAL))
          .then(Script.of(RESTORE, RELEASE_CALLBACK, RELEASE_OPERATION));

  private static final Field<Boolean> SCHEMA_MISSING =
      field(
              SessionSettings.function("to_regclass", SQLDataType.VARCHAR, inline("durable.store"))
                  .isNull())
          .as("schema_missing");

  private static final Field<Boolean> IS_READ_ONLY =
      field(HandoffSessionSql.READ_ONLY.eq(inline("on"))).as("is_read_only");

  private static final Statement READ_ACCESS_MODE = Statement.ofRows(select(IS_READ_ONLY));
  private static final Script ROLLBACK_AND_READ_ACCESS_MODE =
      Script.of(BACK_TO_OPERATION, READ_ACCESS_MODE, RELEASE_OPERATION);

  private static final Statement READ_SCHEMA_MISSING = Statement.ofRows(select(SCHEMA_MISSING));
  private static final Script ROLLBACK_AND_CHECK_SCHEMA =
      Script.of(BACK_TO_OPERATION, RELEASE_OPERATION, READ_SCHEMA_MISSING);

  private static final Field<Boolean> WORK_IS_VISIBLE =
      rowExists(WORK, HandoffRowsSql.WORK_KEY, "work");
  private static final Field<Boolean> DISPATCH_IS_VISIBLE =
      rowExists(DISPATCH, HandoffRowsSql.DISPATCH_KEY, "dispatch");
  private static final Field<Boolean> PERMIT_IS_VISIBLE =
      rowExists(PERMIT, HandoffRowsSql.PERMIT_KEY, "permit");

  private static final Statement READ_VISIBILITY =
      Statement.ofRows(select(WORK_IS_VISIBLE, DISPATCH_IS_VISIBLE, PERMIT_IS_VISIBLE));

  private HandoffExitSql() {}

  private static Script byIndex(Statement query) {
    return Script.of(PlannerSql.OVERRIDE, query, PlannerSql.RESTORE);
  }

  private static Field<Boolean> rowExists(Table<?> table, Condition key, String name) {
    return field(field(selectCount().from(table).where(key)).gt(inline(0))).as(name);
  }

  static Binds bind(Claim claim, HandoffSession prior, String mark) {
    return HandoffRowsSql.keys(claim)
        .set(SCOPES, HandoffEntrySql.scopes(claim))
        .set(MARK, mark)
        .set(USER, prior.user())
        .set(SEARCH_PATH, prior.searchPath())
        .set(TRANSACTION_ID, prior.transactionId())
        .set(PRIOR_SCOPES, prior.scopes())
        .set(PRIOR_MARKER, prior.marker());
  }

  /**
   * Checks the session, lease and deadline, then releases the savepoints in a caller's transaction.
   * Locks remain held.
   *
   * @param keep whether to keep the callback's writes
   * @throws SQLException SQLSTATE 22012 if a check fails; the savepoints then remain
   */
  static Results check(SqlSession session, Binds binds, TransactionOwner owner, boolean keep)
      throws SQLException {
    Script withSavepoints = keep ? CHECK_AND_KEEP : CHECK_AND_UNDO;
    return new RoundTrip()
        .add(owner.needsSavepoints() ? withSavepoints : CHECK_ONLY, binds)
        .executePrepared(session, null);
  }

  /**
   * Runs the final checks and commits. PostgreSQL stops at the first error, so a normal return
   * confirms the commit.
   */
  static void checkAndCommit(SqlSession session, Binds binds, StatementGuard guard)
      throws SQLException {
    new RoundTrip().add(CHECK_AND_COMMIT, binds).executePrepared(session, guard);
  }

  /** Rolls back a failed check and returns the session state that the callback left. */
  static HandoffSession readSession(SqlSession session) throws SQLException {
    return HandoffSessionSql.session(
        send(session, ROLLBACK_CHECK_AND_READ_SESSION, new Binds()).of(READ_SESSION).single());
  }

  /** Rolls back the callback's writes and settings. Locks remain held. */
  static void undo(SqlSession session, Binds binds) throws SQLException {
    send(session, UNDO, binds);
  }

  /** Rolls back the callback and returns the reason: an expired lease or a passed deadline. */
  static Problem refuse(SqlSession session, Binds binds, TransactionOwner owner)
      throws SQLException {
    Script script = owner.needsSavepoints() ? REFUSE : byIndex(READ_TIME_REFUSAL);
    Rows rows = send(session, script, binds).of(READ_TIME_REFUSAL);
    return rows.isEmpty()
        ? Problem.LEASE_EXPIRED
        : Problem.valueOf(rows.single().get(TIME_REFUSAL));
  }

  /** Rolls back the whole call, including its locks, after the callback has run. */
  static void rollbackCall(SqlSession session, Binds binds) throws SQLException {
    send(session, ROLLBACK_CALL_AFTER_CALLBACK, binds);
  }

  /** Rolls back the whole call, including its locks, before the callback has run. */
  static void rollbackCall(SqlSession session) throws SQLException {
    send(session, ROLLBACK_CALL, new Binds());
  }

  /** Rolls back the call and returns whether the transaction is read-only. */
  static boolean rollbackAndCheckReadOnly(SqlSession session) throws SQLException {
    return send(session, ROLLBACK_AND_READ_ACCESS_MODE, new Binds())
        .of(READ_ACCESS_MODE)
        .single()
        .get(IS_READ_ONLY);
  }

  /** Returns the store row that failed the check, or null. The epoch lock is still held. */
  static @Nullable StoreRecord readStore(SqlSession session) throws SQLException {
    return StoreSql.store(send(session, Script.of(StoreSql.READ), new Binds()).of(StoreSql.READ));
  }

  /** Rolls back the call and returns whether the schema is missing. */
  static boolean rollbackAndCheckSchemaMissing(SqlSession session) throws SQLException {
    return send(session, ROLLBACK_AND_CHECK_SCHEMA, new Binds())
        .of(READ_SCHEMA_MISSING)
        .single()
        .get(SCHEMA_MISSING);
  }

  /** Returns whether a row that could not be locked is visible. */
  static boolean isVisible(SqlSession session, RowRefusal refusal, Claim claim)
      throws SQLException {
    Row visibility =
        send(session, byIndex(READ_VISIBILITY), HandoffRowsSql.keys(claim))
            .of(READ_VISIBILITY)
            .single();
    return visibility.get(
        switch (refusal) {
          case WORK_NOT_FOUND -> WORK_IS_VISIBLE;
          case DISPATCH_ABSENT -> DISPATCH_IS_VISIBLE;
          default -> PERMIT_IS_VISIBLE;
        });
  }

  private static Results send(SqlSession session, Script script, Binds binds) throws SQLException {
    return new RoundTrip().add(script, binds).send(session, null);
  }
}
