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
 * The round trips after the callback. A fact that does not hold fails its statement by a division
 * by zero, so that no statement behind it runs. Each text begins with a savepoint statement, so
 * that the driver's own autosave stays away.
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
  private static final Condition DEADLINE_IS_AHEAD =
      DISPATCH.DEADLINE_AT.isNull().or(DISPATCH.DEADLINE_AT.gt(clock()));

  private static final Field<Boolean> TIME_IS_LEFT =
      field(
          select(field(LEASE_IS_LIVE.and(DEADLINE_IS_AHEAD)))
              .from(DISPATCH)
              .where(HandoffRowsSql.DISPATCH_KEY));

  /**
   * Where the caller had no scope, its session gets none either: a callback may have set the
   * fence's scope for the session, which looks the same and would stay on a pooled connection.
   */
  private static final Statement CHECK =
      Statement.of(
          select(
              require(condition(TIME_IS_LEFT).and(SESSION_IS_UNCHANGED)),
              set(StoreSql.SCOPES, PRIOR_SCOPES, field(PRIOR_SCOPES.ne(inline("")))),
              setLocally(MARKER_SETTING, PRIOR_MARKER)));

  /**
   * After a rollback to a savepoint of the callback's, the marker is still that of the callback.
   */
  private static final Field<Integer> IS_BEFORE_CALLBACK =
      require(ownSetting(MARKER_SETTING).ne(MARK).and(IS_SAME_TRANSACTION));

  private static final Statement RESTORE =
      Statement.of(
          select(
              IS_BEFORE_CALLBACK,
              setLocally(StoreSql.SCOPES, PRIOR_SCOPES),
              setLocally(MARKER_SETTING, PRIOR_MARKER)));

  private static final Statement SET_CHECK = Statement.ofText("SAVEPOINT durable_check");
  private static final Statement BACK_TO_CHECK =
      Statement.ofText("ROLLBACK TO SAVEPOINT durable_check");
  private static final Statement BACK_TO_CALLBACK =
      Statement.ofText("ROLLBACK TO SAVEPOINT durable_cb");
  private static final Statement BACK_TO_OPERATION =
      Statement.ofText("ROLLBACK TO SAVEPOINT durable_op");
  private static final Statement RELEASE_CALLBACK =
      Statement.ofText("RELEASE SAVEPOINT durable_cb");
  private static final Statement RELEASE_OPERATION =
      Statement.ofText("RELEASE SAVEPOINT durable_op");

  private static final Script CHECK_AND_KEEP =
      Script.of(SET_CHECK, CHECK, RELEASE_CALLBACK, RELEASE_OPERATION);

  private static final Script CHECK_AND_COMMIT =
      CHECK_AND_KEEP.then(Script.of(Statement.ofText("COMMIT")));

  private static final Script CHECK_AND_UNDO =
      Script.of(SET_CHECK, CHECK, BACK_TO_CALLBACK, RESTORE, RELEASE_CALLBACK, RELEASE_OPERATION);

  private static final Script UNDO =
      Script.of(BACK_TO_CALLBACK, RESTORE, RELEASE_CALLBACK, RELEASE_OPERATION);

  private static final Script WITHDRAW_CALLBACK =
      Script.of(BACK_TO_OPERATION, Statement.of(select(IS_BEFORE_CALLBACK)), RELEASE_OPERATION);

  private static final Script WITHDRAW = Script.of(BACK_TO_OPERATION, RELEASE_OPERATION);

  private static final Statement READ_SESSION = Statement.ofRows(select(HandoffSessionSql.COLUMNS));

  private static final Script LOOK = Script.of(BACK_TO_CHECK, READ_SESSION);

  /** Neither a lease that has ended nor a deadline that has passed comes back. */
  private static final Field<String> TIME_REFUSAL =
      when(
              LEASE_IS_LIVE.and(DISPATCH.DEADLINE_AT.le(clock())),
              inline(Problem.DEADLINE_PASSED.name()))
          .otherwise(inline(Problem.LEASE_EXPIRED.name()))
          .as("refusal");

  private static final Script REFUSE =
      Script.of(
          BACK_TO_CALLBACK,
          Statement.ofRows(select(TIME_REFUSAL).from(DISPATCH).where(HandoffRowsSql.DISPATCH_KEY)),
          RESTORE,
          RELEASE_CALLBACK,
          RELEASE_OPERATION);

  private static final Field<Boolean> SCHEMA_MISSING =
      field(
              SessionSettings.function("to_regclass", SQLDataType.VARCHAR, inline("durable.store"))
                  .isNull())
          .as("schema_missing");

  private static final Field<Boolean> IS_READ_ONLY =
      field(HandoffSessionSql.READ_ONLY.eq(inline("on"))).as("is_read_only");

  private static final Script WITHDRAW_AND_READ_ACCESS =
      Script.of(BACK_TO_OPERATION, Statement.ofRows(select(IS_READ_ONLY)), RELEASE_OPERATION);

  /** The lock of the epoch is still there: the row is the one that was found wanting. */
  private static final Script READ_STORE_AND_WITHDRAW =
      Script.of(BACK_TO_CALLBACK, StoreSql.READ, BACK_TO_OPERATION, RELEASE_OPERATION);

  private static final Script WITHDRAW_AND_LOOK_FOR_SCHEMA =
      Script.of(BACK_TO_OPERATION, RELEASE_OPERATION, Statement.ofRows(select(SCHEMA_MISSING)));

  private static final Field<Boolean> SEES_WORK = sees(WORK, HandoffRowsSql.WORK_KEY, "work");
  private static final Field<Boolean> SEES_DISPATCH =
      sees(DISPATCH, HandoffRowsSql.DISPATCH_KEY, "dispatch");
  private static final Field<Boolean> SEES_PERMIT =
      sees(PERMIT, HandoffRowsSql.PERMIT_KEY, "permit");

  private static final Script LOOK_FOR_ROWS_AND_WITHDRAW =
      Script.of(
          BACK_TO_CALLBACK,
          Statement.ofRows(select(SEES_WORK, SEES_DISPATCH, SEES_PERMIT)),
          BACK_TO_OPERATION,
          RELEASE_OPERATION);

  private HandoffExitSql() {}

  private static Field<Boolean> sees(Table<?> table, Condition key, String name) {
    return field(field(selectCount().from(table).where(key)).gt(inline(0))).as(name);
  }

  /** Binds what the statements below need. */
  static Binds bind(Claim claim, HandoffSession prior, String mark) {
    return HandoffRowsSql.keys(claim)
        .set("scopes", HandoffEntrySql.scopes(claim))
        .set("mark", mark)
        .set("user", prior.user())
        .set("search_path", prior.searchPath())
        .set("transaction_id", prior.transactionId())
        .set("prior_scopes", prior.scopes())
        .set("prior_marker", prior.marker());
  }

  /**
   * Checks session, lease and deadline, then releases both savepoints; all locks stay.
   *
   * @param keep whether the callback's writes stay
   * @throws SQLException 22012 when a fact does not hold; no savepoint is released then
   */
  static List<Rows> check(SqlSession session, Binds binds, boolean keep) throws SQLException {
    return new RoundTrip()
        .add(keep ? CHECK_AND_KEEP : CHECK_AND_UNDO, binds)
        .executePrepared(session, null);
  }

  /**
   * Does the same, keeps the callback's writes and commits. PostgreSQL runs the statements of a
   * trip in order and none after a failure: when this returns, the transaction has committed.
   */
  static void checkAndCommit(SqlSession session, Binds binds, StatementGuard guard)
      throws SQLException {
    new RoundTrip().add(CHECK_AND_COMMIT, binds).executePrepared(session, guard);
  }

  /** Goes back to before a failed check, and returns the session as the callback left it. */
  static HandoffSession look(SqlSession session) throws SQLException {
    return HandoffSessionSql.session(send(session, LOOK, new Binds()).get(0).get(0));
  }

  /** Removes what the callback wrote and every change of settings since; keeps the locks. */
  static void undo(SqlSession session, Binds binds) throws SQLException {
    send(session, UNDO, binds);
  }

  /** Undoes for want of time, and returns the refusal. */
  static Problem refuse(SqlSession session, Binds binds) throws SQLException {
    Rows rows = send(session, REFUSE, binds).get(0);
    return rows.isEmpty() ? Problem.LEASE_EXPIRED : Problem.valueOf(rows.get(0).get(TIME_REFUSAL));
  }

  /** Removes everything since the entry, locks included, when a callback has run. */
  static void withdraw(SqlSession session, Binds binds) throws SQLException {
    send(session, WITHDRAW_CALLBACK, binds);
  }

  /** Removes everything since the entry, locks included, when no callback has run. */
  static void withdraw(SqlSession session) throws SQLException {
    send(session, WITHDRAW, new Binds());
  }

  /** Withdraws, and tells whether the transaction is read-only, as every one of a standby is. */
  static boolean withdrawAndFindReadOnly(SqlSession session) throws SQLException {
    return send(session, WITHDRAW_AND_READ_ACCESS, new Binds()).get(0).get(0).get(IS_READ_ONLY);
  }

  /** Withdraws, and returns the store; null when there is none. */
  static @Nullable StoreRecord withdrawAndReadStore(SqlSession session) throws SQLException {
    return StoreSql.store(send(session, READ_STORE_AND_WITHDRAW, new Binds()).get(0));
  }

  /** Withdraws, and tells whether the schema is missing. */
  static boolean withdrawAndLookForSchema(SqlSession session) throws SQLException {
    return send(session, WITHDRAW_AND_LOOK_FOR_SCHEMA, new Binds())
        .get(0)
        .get(0)
        .get(SCHEMA_MISSING);
  }

  /** Withdraws, and tells whether a row can be seen that was not there to be locked. */
  static boolean withdrawAndLookFor(SqlSession session, RowRefusal absent, Claim claim)
      throws SQLException {
    Row seen = send(session, LOOK_FOR_ROWS_AND_WITHDRAW, HandoffRowsSql.keys(claim)).get(0).get(0);
    return seen.get(
        switch (absent) {
          case WORK_NOT_FOUND -> SEES_WORK;
          case DISPATCH_ABSENT -> SEES_DISPATCH;
          default -> SEES_PERMIT;
        });
  }

  private static List<Rows> send(SqlSession session, Script script, Binds binds)
      throws SQLException {
    return new RoundTrip().add(script, binds).send(session, null);
  }
}
