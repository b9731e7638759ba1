package dev.handofffence.internal.queue;

import static dev.handofffence.generated.Tables.CONTRACT;
import static dev.handofffence.generated.Tables.DISPATCH;
import static dev.handofffence.generated.Tables.SCOPE;
import static dev.handofffence.generated.Tables.STORE;
import static dev.handofffence.generated.Tables.WORK;
import static dev.handofffence.internal.queue.InsertJobsSql.CONTRACTS;
import static dev.handofffence.internal.queue.InsertJobsSql.REQUEST_COUNT;
import static dev.handofffence.internal.queue.InsertJobsSql.SCOPES;
import static dev.handofffence.internal.sql.Columns.column;
import static dev.handofffence.internal.sql.SessionSettings.clock;
import static dev.handofffence.internal.sql.SessionSettings.lockShared;
import static dev.handofffence.internal.sql.SessionSettings.ownSetting;
import static dev.handofffence.internal.sql.SessionSettings.setLocally;
import static dev.handofffence.internal.sql.Times.ofMicros;
import static org.jooq.impl.DSL.array;
import static org.jooq.impl.DSL.coalesce;
import static org.jooq.impl.DSL.condition;
import static org.jooq.impl.DSL.count;
import static org.jooq.impl.DSL.field;
import static org.jooq.impl.DSL.inline;
import static org.jooq.impl.DSL.insertInto;
import static org.jooq.impl.DSL.lateral;
import static org.jooq.impl.DSL.name;
import static org.jooq.impl.DSL.noCondition;
import static org.jooq.impl.DSL.param;
import static org.jooq.impl.DSL.select;
import static org.jooq.impl.DSL.table;
import static org.jooq.impl.DSL.when;

import dev.handofffence.internal.sql.ArrayTable;
import dev.handofffence.internal.sql.Binds;
import dev.handofffence.internal.sql.NamedSavepoint;
import dev.handofffence.internal.sql.PlannerSql;
import dev.handofffence.internal.sql.Results;
import dev.handofffence.internal.sql.RoundTrip;
import dev.handofffence.internal.sql.Script;
import dev.handofffence.internal.sql.Statement;
import dev.handofffence.internal.store.StoreIdentity;
import dev.handofffence.internal.store.StoreSql;
import dev.handofffence.internal.store.WakeSql;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.function.Function;
import org.jooq.Field;
import org.jooq.Param;
import org.jooq.Table;
import org.jooq.impl.SQLDataType;

/**
 * The statements that enqueue jobs (protocol section 4). Each round trip first acquires shared
 * locks on the epoch and the scopes.
 */
final class EnqueueSql {

  private static final Statement WAKE =
      WakeSql.notifyOnePerElement(RequestTable.CONTRACT_NAME.parameter());

  /** Saves the caller's scope setting for the duration of a round trip. */
  private static final String CALLERS_SCOPES = "durable.callers_scopes";

  private static final Table<?> EXISTING = existingJob();

  static final Field<Boolean> IS_DISABLED =
      field(
              select(field(SCOPE.DISABLED_AT.isNotNull()))
                  .from(SCOPE)
                  .where(SCOPE.SCOPE_KEY.eq(RequestTable.SCOPE_KEY.field())))
          .as("is_disabled");

  static final Field<Boolean> SCOPE_COLLIDES =
      field(
              select(field(SCOPE.SCOPE_ID.ne(RequestTable.SCOPE_ID.field())))
                  .from(SCOPE)
                  .where(SCOPE.SCOPE_KEY.eq(RequestTable.SCOPE_KEY.field())))
          .as("scope_collides");

  /** The ID of the job with the same scope, contract name and key. */
  static final Field<UUID> EXISTING_ID = column(EXISTING, WORK.WORK_ID).as("existing_id");

  /** An erased job has an empty fingerprint, which matches every payload. */
  static final Field<Boolean> IS_DUPLICATE =
      field(
              column(EXISTING, WORK.FINGERPRINT)
                  .in(RequestTable.FINGERPRINT.field(), inline(new byte[0])))
          .as("is_duplicate");

  /**
   * The existing job's state. This repeats the logic of the {@code work_state} view, whose extra
   * lookup could scan the whole scope under a plan cached for small tables.
   */
  static final Field<String> STATE =
      coalesce(
              field(
                  select(
                          when(DISPATCH.EPOCH_NO.ne(StoreSql.epochNo()), inline("suspended"))
                              .otherwise(DISPATCH.STATE.cast(SQLDataType.CLOB)))
                      .from(DISPATCH)
                      .where(DISPATCH.SCOPE_KEY.eq(RequestTable.SCOPE_KEY.field()))
                      .and(DISPATCH.WORK_ID.eq(column(EXISTING, WORK.WORK_ID)))),
              column(EXISTING, WORK.FINAL_STATE).cast(SQLDataType.CLOB),
              inline("succeeded"))
          .as("existing_state");

  static final Field<Boolean> DEADLINE_PASSED =
      field(RequestTable.DEADLINE.field().le(clock())).as("deadline_passed");

  private static final NamedSavepoint SAVEPOINT = NamedSavepoint.of("durable_enqueue");

  private static final Field<String> RESTORE_SCOPES =
      setLocally(StoreSql.SCOPES, ownSetting(CALLERS_SCOPES));
  private static final Param<Boolean> IS_DUE = param("is_due", SQLDataType.BOOLEAN);

  private static final Statement INSERT_SCOPES = insertScopes();
  private static final Statement INSERT_CONTRACTS = insertContracts();

  static final Statement DIAGNOSE = diagnosis();

  /** For a transaction that the library starts. */
  static final EnqueueSql OWN = new EnqueueSql(ownSettings(), false);

  /**
   * For a batch from several callers. Fails with 55P03 rather than let one request block the rest.
   */
  static final EnqueueSql SHARED =
      new EnqueueSql(ownSettings(setLocally("lock_timeout", inline("20ms"))), false);

  /** For the caller's transaction. Uses a savepoint and restores the caller's scope setting. */
  static final EnqueueSql JOINED =
      new EnqueueSql(List.of(setLocally(CALLERS_SCOPES, ownSetting(StoreSql.SCOPES))), true);

  private final Statement preamble;
  private final boolean joined;
  private final Script insertSingle;
  private final Script insertDue;
  private final Script insertDelayed;
  private final Script insertFirstDue;
  private final Script insertFirstDelayed;
  private final Script diagnose;

  private EnqueueSql(List<Field<?>> settings, boolean joined) {
    this.preamble = preamble(settings);
    this.joined = joined;
    insertSingle = singleScript(settings);
    insertDue = script(InsertJobsSql.BATCH, WAKE);
    insertDelayed = script(InsertJobsSql.BATCH);
    insertFirstDue = script(INSERT_SCOPES, INSERT_CONTRACTS, InsertJobsSql.BATCH, WAKE);
    insertFirstDelayed = script(INSERT_SCOPES, INSERT_CONTRACTS, InsertJobsSql.BATCH);
    diagnose =
        joined
            ? script(StoreSql.READ, PlannerSql.OVERRIDE, DIAGNOSE, PlannerSql.RESTORE)
            : script(StoreSql.READ, DIAGNOSE);
  }

  /**
   * Inserts the eligible jobs in list order and returns their IDs.
   *
   * @param firstUse whether to insert missing scope and contract rows first
   */
  List<UUID> insert(
      Connection connection, StoreIdentity store, List<NewWork> jobs, boolean firstUse)
      throws SQLException {
    boolean due = jobs.stream().anyMatch(job -> job.request().delay().isZero());
    if (jobs.size() == 1 && !firstUse) {
      Binds binds =
          RequestTable.JOBS.bindScalars(
              StoreSql.bind(new Binds(), store).set(IS_DUE, due), jobs.get(0));
      return send(connection, insertSingle, binds)
          .of(InsertJobsSql.SINGLE)
          .map(row -> row.get(DISPATCH.WORK_ID));
    }
    Results results =
        firstUse
            ? send(
                connection,
                due ? insertFirstDue : insertFirstDelayed,
                bind(store, jobs, RequestTable.ALL))
            : send(
                connection, due ? insertDue : insertDelayed, bind(store, jobs, RequestTable.JOBS));
    UUID[] inserted = results.of(InsertJobsSql.BATCH).single().get(InsertJobsSql.INSERTED_IDS);
    return inserted == null ? jobs.stream().map(NewWork::id).toList() : List.of(inserted);
  }

  /** Reads the store row and the reason each job was not inserted. */
  Results diagnose(Connection connection, StoreIdentity store, List<NewWork> jobs)
      throws SQLException {
    return send(connection, diagnose, bind(store, jobs, RequestTable.IDENTITIES));
  }

  private Results send(Connection connection, Script script, Binds binds) throws SQLException {
    try {
      return new RoundTrip().add(script, binds).executePrepared(connection);
    } catch (SQLException failure) {
      if (joined) {
        SAVEPOINT.undo(connection, failure);
      }
      throw failure;
    }
  }

  private static Binds bind(StoreIdentity store, List<NewWork> jobs, ArrayTable<NewWork> requests) {
    Binds binds =
        StoreSql.bind(new Binds(), store)
            .set(SCOPES, sortedKeys(jobs, NewWork::scopeKey))
            .set(CONTRACTS, sortedKeys(jobs, job -> job.contract().key()))
            .set(REQUEST_COUNT, jobs.size());
    return requests.bind(binds, jobs);
  }

  private static Long[] sortedKeys(List<NewWork> jobs, Function<NewWork, Long> key) {
    return jobs.stream().map(key).distinct().sorted().toArray(Long[]::new);
  }

  private Script singleScript(List<Field<?>> settings) {
    Field<Long> scope = RequestTable.SCOPE_KEY.scalar();
    Statement lock =
        Statement.of(
            select(settings)
                .select(
                    StoreSql.setScope(scope),
                    StoreSql.EPOCH_LOCK,
                    lockShared(scope),
                    StoreSql.requireCurrentSnapshot(array(scope))));
    Field<?> wake = when(condition(IS_DUE), WakeSql.notifyOne(RequestTable.CONTRACT_NAME.scalar()));
    return joined
        ? Script.of(
            SAVEPOINT.set(),
            lock,
            InsertJobsSql.SINGLE,
            Statement.of(select(wake, RESTORE_SCOPES)),
            SAVEPOINT.release())
        : Script.of(lock, InsertJobsSql.SINGLE, Statement.of(select(wake)));
  }

  private Script script(Statement... statements) {
    Script body = Script.of(preamble).then(Script.of(statements));
    return joined
        ? Script.of(SAVEPOINT.set())
            .then(body)
            .then(Script.of(Statement.of(select(RESTORE_SCOPES)), SAVEPOINT.release()))
        : body;
  }

  /** Commit settings are changed only in the library's own transactions. */
  private static List<Field<?>> ownSettings(Field<?>... settings) {
    List<Field<?>> all = new ArrayList<>(PlannerSql.USE_INDEXES);
    all.add(StoreSql.durableCommit());
    all.addAll(List.of(settings));
    return all;
  }

  private static Statement preamble(List<Field<?>> settings) {
    Table<?> keys = table("unnest({0})", SCOPES).as("scope", "key");
    Field<Long> key = field(name("scope", "key"), SQLDataType.BIGINT);
    return Statement.of(
        select(settings)
            .select(
                setLocally(StoreSql.SCOPES, SCOPES.cast(SQLDataType.VARCHAR)),
                StoreSql.EPOCH_LOCK,
                field(select(count(lockShared(key))).from(keys)),
                StoreSql.requireCurrentSnapshot(SCOPES)));
  }

  /** Returns the epoch number, or no row if the store or epoch is wrong. */
  private static Table<?> expectedStore() {
    return select(STORE.EPOCH_NO).from(STORE).where(StoreSql.IS_USABLE).asTable("expected_store");
  }

  private static Statement insertScopes() {
    return Statement.of(
        insertInto(SCOPE)
            .columns(SCOPE.SCOPE_KEY, SCOPE.SCOPE_ID)
            .select(
                select(RequestTable.SCOPE_KEY.field(), RequestTable.SCOPE_ID.field())
                    .from(expectedStore())
                    .crossJoin(RequestTable.SCOPES.table())
                    .orderBy(RequestTable.SCOPE_KEY.field()))
            .onConflictDoNothing());
  }

  private static Statement insertContracts() {
    return Statement.of(
        insertInto(CONTRACT)
            .columns(
                CONTRACT.CONTRACT_KEY,
                CONTRACT.NAME,
                CONTRACT.VERSION,
                CONTRACT.PAYLOAD_FORMAT,
                CONTRACT.RESULT_FORMAT,
                CONTRACT.PROVIDER_SAFETY,
                CONTRACT.MAX_ATTEMPTS,
                CONTRACT.RETRY_INITIAL,
                CONTRACT.RETRY_MAXIMUM,
                CONTRACT.MAX_AGE,
                CONTRACT.ATTEMPT_OFFSETS,
                CONTRACT.LEASE_DURATION,
                CONTRACT.ATTEMPT_TIMEOUT,
                CONTRACT.IDEMPOTENCY_WINDOW,
                CONTRACT.RETRY_JITTER,
                CONTRACT.NOTIFY_ON_COMPLETION)
            .select(
                select(
                        RequestTable.CONTRACT_KEY.field(),
                        RequestTable.CONTRACT_NAME.field(),
                        RequestTable.CONTRACT_VERSION.field(),
                        RequestTable.PAYLOAD_FORMAT.field(),
                        RequestTable.RESULT_FORMAT.field(),
                        RequestTable.PROVIDER_SAFETY
                            .field()
                            .cast(CONTRACT.PROVIDER_SAFETY.getDataType()),
                        RequestTable.MAX_ATTEMPTS.field(),
                        ofMicros(RequestTable.RETRY_INITIAL.field()),
                        ofMicros(RequestTable.RETRY_MAXIMUM.field()),
                        ofMicros(RequestTable.MAX_AGE.field()),
                        RequestTable.ATTEMPT_OFFSETS.field().cast(CONTRACT.ATTEMPT_OFFSETS),
                        ofMicros(RequestTable.LEASE_DURATION.field()),
                        ofMicros(RequestTable.ATTEMPT_TIMEOUT.field()),
                        ofMicros(RequestTable.IDEMPOTENCY_WINDOW.field()),
                        RequestTable.RETRY_JITTER.field(),
                        coalesce(RequestTable.NOTIFY_ON_COMPLETION.field(), inline(false)))
                    .from(expectedStore())
                    .crossJoin(RequestTable.CONTRACTS.table())
                    .orderBy(RequestTable.CONTRACT_KEY.field()))
            .onConflictDoNothing());
  }

  private static Statement diagnosis() {
    return Statement.ofRows(
        select(
                RequestTable.WORK_ID.field(),
                IS_DISABLED,
                SCOPE_COLLIDES,
                EXISTING_ID,
                IS_DUPLICATE,
                STATE,
                DEADLINE_PASSED)
            .from(RequestTable.IDENTITIES.table())
            .leftJoin(lateral(EXISTING))
            .on(noCondition()));
  }

  /**
   * Finds the job with the request's identity. BETWEEN and ORDER BY force the unique key index. For
   * a small table the primary key looks equally cheap, and a cached plan that used it would later
   * scan the whole scope.
   */
  private static Table<?> existingJob() {
    Field<String> key = RequestTable.IDEMPOTENCY_KEY.field();
    return select(WORK.WORK_ID, WORK.FINGERPRINT, WORK.FINAL_STATE)
        .from(WORK)
        .where(WORK.SCOPE_KEY.eq(RequestTable.SCOPE_KEY.field()))
        .and(WORK.IDEMPOTENCY_KEY.between(key, key))
        .and(WORK.CONTRACT_NAME.eq(RequestTable.CONTRACT_NAME.field()))
        .orderBy(WORK.IDEMPOTENCY_KEY)
        .limit(inline(1))
        // The job may be visible but not yet replicated. A row lock writes WAL, so that the commit
        // waits for the synchronous standby. Only a deletion conflicts with this lock mode.
        .forKeyShare()
        .skipLocked()
        .asTable("existing");
  }
}
