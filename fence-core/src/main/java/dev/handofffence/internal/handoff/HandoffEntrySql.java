package dev.handofffence.internal.handoff;

import static dev.handofffence.generated.Tables.STORE;
import static dev.handofffence.internal.handoff.HandoffSessionSql.MARKER_SETTING;
import static dev.handofffence.internal.handoff.HandoffSessionSql.require;
import static dev.handofffence.internal.sql.SessionSettings.setLocally;
import static dev.handofffence.internal.sql.SessionSettings.setting;
import static org.jooq.impl.DSL.field;
import static org.jooq.impl.DSL.inline;
import static org.jooq.impl.DSL.param;
import static org.jooq.impl.DSL.select;
import static org.jooq.impl.DSL.when;
import static org.jooq.impl.DSL.with;

import dev.handofffence.internal.dispatch.Claim;
import dev.handofffence.internal.sql.Binds;
import dev.handofffence.internal.sql.PlannerSql;
import dev.handofffence.internal.sql.Results;
import dev.handofffence.internal.sql.RoundTrip;
import dev.handofffence.internal.sql.Row;
import dev.handofffence.internal.sql.Rows;
import dev.handofffence.internal.sql.Script;
import dev.handofffence.internal.sql.Statement;
import dev.handofffence.internal.store.StoreIdentity;
import dev.handofffence.internal.store.StoreSql;
import java.sql.SQLException;
import java.util.List;
import org.jooq.Condition;
import org.jooq.Field;
import org.jooq.Param;
import org.jooq.impl.SQLDataType;
import org.jspecify.annotations.Nullable;

/**
 * The round trip before the callback: acquires the locks in order, reads the job's state and
 * inserts the handoff record (protocol section 6, steps 2 to 8).
 */
final class HandoffEntrySql {

  private static final Param<String> SCOPES = param("scopes", SQLDataType.VARCHAR);
  private static final Param<String> MARK = param("mark", SQLDataType.VARCHAR);

  private static final Condition IS_READ_COMMITTED_READ_WRITE =
      setting("transaction_isolation")
          .eq(inline("read committed"))
          .and(HandoffSessionSql.READ_ONLY.eq(inline("off")));

  private static final List<Field<String>> SET_SCOPE_AND_CLEAR_MARKER =
      List.of(
          setLocally(StoreSql.SCOPES, SCOPES).as("work_scopes"),
          setLocally(MARKER_SETTING, inline("")).as("no_marker"));

  /** Fails with SQLSTATE 22012, before locking, if the transaction mode is unsupported. */
  private static final Statement CHECK_SESSION_AND_LOCK_EPOCH =
      Statement.ofRows(
          select(HandoffSessionSql.COLUMNS)
              .select(
                  HandoffTimeoutsSql.ANY_UNBOUNDED,
                  require(when(IS_READ_COMMITTED_READ_WRITE, StoreSql.EPOCH_LOCK).isNotNull())
                      .as("epoch_lock"))
              .select(SET_SCOPE_AND_CLEAR_MARKER));

  private static final Statement READ_SESSION_AND_LOCK_EPOCH =
      Statement.ofRows(
          select(HandoffSessionSql.COLUMNS)
              .select(field(StoreSql.EPOCH_LOCK.isNotNull()).as("epoch_lock"))
              .select(SET_SCOPE_AND_CLEAR_MARKER));

  private static final Statement LOCK_SCOPE_OF_OUR_STORE =
      Statement.of(
          select(
                  HandoffRowsSql.SCOPE_LOCK,
                  setLocally(MARKER_SETTING, STORE.EPOCH_NO.cast(SQLDataType.VARCHAR)))
              .select(PlannerSql.DISABLE_SEQSCAN)
              .from(STORE)
              .where(StoreSql.IS_USABLE));

  private static final Field<String> MARK_CALLBACK = setLocally(MARKER_SETTING, MARK).as("mark");

  private static final Statement LOCK_ROWS =
      Statement.ofRows(
          select(HandoffRowsSql.REFUSAL, PlannerSql.RESTORE_SEQSCAN)
              .from(HandoffRowsSql.LOCKED_ROWS));

  /** PostgreSQL executes an unreferenced INSERT after the main query, so the locks come first. */
  private static final Statement LOCK_ROWS_AND_RECORD =
      Statement.ofRows(
          with(HandoffRowsSql.RECORD)
              .select(HandoffRowsSql.REFUSAL, MARK_CALLBACK, PlannerSql.RESTORE_SEQSCAN)
              .from(HandoffRowsSql.LOCKED_ROWS));

  /** The driver skips autosave for SQL that starts with SAVEPOINT or SET TRANSACTION. */
  private static final Script CALLER_ENTRY =
      Script.of(
          HandoffSessionSql.OPERATION_SAVEPOINT.set(),
          CHECK_SESSION_AND_LOCK_EPOCH,
          LOCK_SCOPE_OF_OUR_STORE,
          LOCK_ROWS,
          HandoffSessionSql.CALLBACK_SAVEPOINT.set(),
          Statement.of(with(HandoffRowsSql.RECORD).select(MARK_CALLBACK)));

  private static final Script NEW_TRANSACTION_ENTRY =
      Script.of(
          StoreSql.SET_READ_COMMITTED,
          Statement.of(select(HandoffTimeoutsSql.SET)),
          READ_SESSION_AND_LOCK_EPOCH,
          LOCK_SCOPE_OF_OUR_STORE,
          LOCK_ROWS_AND_RECORD);

  private HandoffEntrySql() {}

  /**
   * Executes the round trip. Locks are held until the transaction ends or {@link
   * HandoffExitSql#rollbackCall} is called.
   */
  static EntryState enter(HandoffContext context, Claim claim, StoreIdentity store)
      throws SQLException {
    Binds binds =
        StoreSql.bind(HandoffRowsSql.bind(claim), store)
            .set(SCOPES, scopes(claim))
            .set(HandoffRowsSql.HANDOFF_ID, context.handoffId())
            .set(MARK, context.mark());
    Script entry = context.owner().needsSavepoints() ? CALLER_ENTRY : NEW_TRANSACTION_ENTRY;
    return entryState(
        context.owner(),
        new RoundTrip()
            .add(entry, HandoffTimeoutsSql.bind(binds, context.invocation().settings().timeouts()))
            .executePrepared(context.transaction().session(), context.guard()));
  }

  /** Returns the value of {@code durable.scopes} for the claim's scope. */
  static String scopes(Claim claim) {
    return "{" + claim.scopeKey() + "}";
  }

  private static EntryState entryState(TransactionOwner owner, Results results) {
    Row session =
        results
            .of(
                owner.needsSavepoints()
                    ? CHECK_SESSION_AND_LOCK_EPOCH
                    : READ_SESSION_AND_LOCK_EPOCH)
            .single();
    Rows locked = results.of(owner.needsSavepoints() ? LOCK_ROWS : LOCK_ROWS_AND_RECORD);
    return new EntryState(
        HandoffSessionSql.session(session),
        !locked.isEmpty(),
        locked.isEmpty() ? null : refusal(locked.single().get(HandoffRowsSql.REFUSAL)),
        owner.needsSavepoints() && session.get(HandoffTimeoutsSql.ANY_UNBOUNDED));
  }

  private static @Nullable RowRefusal refusal(@Nullable String name) {
    return name == null ? null : RowRefusal.valueOf(name);
  }
}
