package dev.handofffence.internal.queue;

import static dev.handofffence.generated.Tables.CONTRACT;
import static dev.handofffence.generated.Tables.DISPATCH;
import static dev.handofffence.generated.Tables.SCOPE;
import static dev.handofffence.generated.Tables.STORE;
import static dev.handofffence.generated.Tables.WORK;
import static dev.handofffence.internal.sql.SessionSettings.clock;
import static dev.handofffence.internal.sql.SessionSettings.lockShared;
import static dev.handofffence.internal.sql.SessionSettings.ownSetting;
import static dev.handofffence.internal.sql.SessionSettings.setLocally;
import static dev.handofffence.internal.sql.SessionSettings.setting;
import static org.jooq.impl.DSL.any;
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
import static org.jooq.impl.DSL.with;

import dev.handofffence.internal.sql.ArrayColumn;
import dev.handofffence.internal.sql.Binds;
import dev.handofffence.internal.sql.RoundTrip;
import dev.handofffence.internal.sql.Rows;
import dev.handofffence.internal.sql.Script;
import dev.handofffence.internal.sql.Statement;
import dev.handofffence.internal.store.StoreIdentity;
import dev.handofffence.internal.store.StoreSql;
import dev.handofffence.internal.store.WakeSql;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.function.Function;
import org.jooq.Condition;
import org.jooq.Field;
import org.jooq.Param;
import org.jooq.Record1;
import org.jooq.Select;
import org.jooq.Table;
import org.jooq.TableField;
import org.jooq.impl.SQLDataType;
import org.jspecify.annotations.Nullable;

/**
 * The round trips of an acceptance (protocol section 4). The first statement of each locks the
 * epoch and the scopes, and the later ones rely on these locks.
 */
final class EnqueueSql {

  /** A script with the columns of the requests that it needs. */
  record Trip(Script script, List<ArrayColumn<NewWork, ?>> columns) {

    /**
     * Binds the values.
     *
     * @param works at least one, in the order in which they are written
     */
    Binds bind(StoreIdentity store, List<NewWork> works) {
      Binds binds =
          StoreSql.bind(new Binds(), store)
              .set("scopes", distinct(works, NewWork::scopeKey))
              .set("contracts", distinct(works, work -> work.contract().key()))
              .set("requests", works.size());
      columns.forEach(column -> column.bind(binds, works));
      return binds;
    }

    private static Long[] distinct(List<NewWork> works, Function<NewWork, Long> key) {
      return works.stream().map(key).distinct().sorted().toArray(Long[]::new);
    }
  }

  private static final String BY_KEY = "by_key";

  /** Keeps the caller's scope setting from the first statement of a trip to the last. */
  private static final String CALLERS_SCOPES = "durable.callers_scopes";

  private static final Param<Long[]> SCOPES = param("scopes", SQLDataType.BIGINT.array());
  private static final Param<Long[]> CONTRACTS = param("contracts", SQLDataType.BIGINT.array());

  /** With any other level a statement judges facts that are older than its locks. */
  private static final Condition READ_COMMITTED =
      setting("transaction_isolation").eq(inline("read committed"));

  /** The ids of the Works that were written; null when that is all of the trip. */
  static final Field<UUID[]> ACCEPTED =
      field(
              "case when count(*) < {0} then coalesce(array_agg(work_id), '{}') end",
              SQLDataType.UUID.array(), param("requests", SQLDataType.INTEGER))
          .as("accepted");

  static final Field<String> ISOLATION = setting("transaction_isolation").as("isolation");
  static final Field<Boolean> IS_DISABLED = field(name("used", "is_disabled"), SQLDataType.BOOLEAN);

  /** The Work that has the command id or the idempotency key of a request. */
  static final Field<UUID> KNOWN_ID = known(BY_KEY, WORK.WORK_ID).as("known_id");

  /**
   * The idempotency key belongs to a Work that was accepted with the same content, and the command
   * id to the same one or to none: a client that makes a new command id for each try is answered
   * with the first Work.
   */
  static final Field<Boolean> IS_REPEATED =
      field(known(BY_KEY, WORK.FINGERPRINT).eq(RequestTable.FINGERPRINT.field())).as("is_repeated");

  /**
   * State of the Work that has the idempotency key, as the view work_state tells it. The view looks
   * for the row of work once more, and a plan that was made for small tables reads all Work of the
   * scope for that.
   */
  static final Field<String> STATE =
      coalesce(
              field(
                  select(
                          when(DISPATCH.EPOCH_NO.ne(StoreSql.epochNo()), inline("suspended"))
                              .otherwise(DISPATCH.STATE.cast(SQLDataType.CLOB)))
                      .from(DISPATCH)
                      .where(DISPATCH.SCOPE_KEY.eq(RequestTable.SCOPE_KEY.field()))
                      .and(DISPATCH.WORK_ID.eq(known(BY_KEY, WORK.WORK_ID)))),
              known(BY_KEY, WORK.FINAL_STATE).cast(SQLDataType.CLOB),
              inline("succeeded"))
          .as("known_state");

  static final Field<Boolean> IS_LATE =
      field(RequestTable.DEADLINE.field().le(clock())).as("is_late");

  private static final Statement SAVEPOINT = Statement.ofText("SAVEPOINT durable_enqueue");
  private static final Statement RELEASE = Statement.ofText("RELEASE SAVEPOINT durable_enqueue");
  private static final Script UNDO =
      Script.of(Statement.ofText("ROLLBACK TO SAVEPOINT durable_enqueue"), RELEASE);

  private static final Statement RESTORE_CALLERS =
      Statement.of(
          select(setLocally(StoreSql.SCOPES, ownSetting(CALLERS_SCOPES))).where(READ_COMMITTED));

  private static final Script FLUSH_COMMIT =
      Script.of(Statement.of(select(StoreSql.flushesCommit(true))));

  private static final Statement USE_SCOPES = useScopes();
  private static final Statement USE_CONTRACTS = useContracts();
  private static final Statement ACCEPT = accept();
  private static final Statement READ_ISOLATION = Statement.ofRows(select(ISOLATION));
  private static final Statement EXPLAIN = explain();

  private static final Map<Boolean, EnqueueSql> OWN =
      byWaking(List.of(enterOwn()), List.of(), null);

  /**
   * Requests of several callers: one of them must not hold up the others. The timeout is longer
   * than a trip holds its locks.
   */
  private static final Map<Boolean, EnqueueSql> SHARED =
      byWaking(List.of(enterOwn(setLocally("lock_timeout", inline("20ms")))), List.of(), null);

  private static final Map<Boolean, EnqueueSql> CALLERS =
      byWaking(
          List.of(
              SAVEPOINT, enter(List.of(setLocally(CALLERS_SCOPES, ownSetting(StoreSql.SCOPES))))),
          List.of(RESTORE_CALLERS, RELEASE),
          UNDO);

  /** Writes what can be written, and answers which were accepted. */
  final Trip accept;

  /** Does the same after it has written the rows of scopes and contracts that are missing. */
  final Trip enqueueFirst;

  /** Reads the isolation level, the store, and for each request what stands in its way. */
  final Trip explain;

  private final @Nullable Script undo;

  private EnqueueSql(
      List<Statement> enter, List<Statement> wake, List<Statement> leave, @Nullable Script undo) {
    this.undo = undo;
    this.accept =
        new Trip(script(List.of(enter, List.of(ACCEPT), wake, leave)), RequestTable.WORKS);
    this.enqueueFirst =
        new Trip(
            script(List.of(enter, List.of(USE_SCOPES, USE_CONTRACTS, ACCEPT), wake, leave)),
            RequestTable.ALL);
    this.explain =
        new Trip(
            script(List.of(enter, List.of(READ_ISOLATION, StoreSql.READ, EXPLAIN), leave)),
            RequestTable.IDENTITIES);
  }

  private static Map<Boolean, EnqueueSql> byWaking(
      List<Statement> enter, List<Statement> leave, @Nullable Script undo) {
    return Map.of(
        true, new EnqueueSql(enter, List.of(WakeSql.NOTIFY_IF_IDLE), leave, undo),
        false, new EnqueueSql(enter, List.of(), leave, undo));
  }

  /**
   * Returns trips each of which is a transaction of the library's.
   *
   * @param wakes whether idle workers are notified
   */
  static EnqueueSql inOwnTransactions(boolean wakes) {
    return Objects.requireNonNull(OWN.get(wakes));
  }

  /**
   * Returns the same trips for requests that come from several callers: they fail with 55P03 where
   * they would have to wait for a lock.
   *
   * @param wakes whether idle workers are notified
   */
  static EnqueueSql inSharedTransactions(boolean wakes) {
    return Objects.requireNonNull(SHARED.get(wakes));
  }

  /**
   * Returns trips that are a part of the caller's transaction, and put its scope setting back.
   *
   * @param wakes whether idle workers are notified
   */
  static EnqueueSql inCallersTransaction(boolean wakes) {
    return Objects.requireNonNull(CALLERS.get(wakes));
  }

  /** Sends a trip. A failure takes back what the trip did in the caller's transaction. */
  List<Rows> send(Connection connection, Trip trip, Binds binds) throws SQLException {
    try {
      return new RoundTrip().add(trip.script(), binds).executePrepared(connection);
    } catch (SQLException failure) {
      if (undo != null) {
        undo(connection, undo, failure);
      }
      throw failure;
    }
  }

  /** Lets the commit of a transaction of the library's wait until it cannot be lost. */
  static void flushCommit(Connection connection) throws SQLException {
    new RoundTrip().add(FLUSH_COMMIT, new Binds()).send(connection, null);
  }

  private static void undo(Connection connection, Script undo, SQLException failure) {
    try {
      new RoundTrip().add(undo, new Binds()).send(connection, null);
    } catch (SQLException e) {
      failure.addSuppressed(e);
    }
  }

  private static Script script(List<List<Statement>> parts) {
    return Script.of(parts.stream().flatMap(List::stream).toArray(Statement[]::new));
  }

  /** The settings of the caller's transaction stay: there, plans follow the statistics. */
  private static Statement enterOwn(Field<?>... settings) {
    List<Field<?>> all = new ArrayList<>(StoreSql.plansByKeys());
    all.add(StoreSql.flushesCommit(true));
    all.addAll(List.of(settings));
    return enter(all);
  }

  private static Statement enter(List<Field<?>> settings) {
    Table<?> keys = table("unnest({0})", SCOPES).as("scope", "key");
    Field<Long> key = field(name("scope", "key"), SQLDataType.BIGINT);
    return Statement.of(
        select(settings)
            .select(
                setLocally(StoreSql.SCOPES, SCOPES.cast(SQLDataType.VARCHAR)),
                StoreSql.EPOCH_LOCK,
                field(select(count(lockShared(key))).from(keys)))
            .where(READ_COMMITTED));
  }

  /**
   * Writes the two rows of each request whose keys are both new. The conditions on scope and
   * contract are arrays, which are read once for all requests.
   */
  private static Statement accept() {
    Field<Integer> epochNo = field(name("ours", "epoch_no"), STORE.EPOCH_NO.getDataType());
    // Of each row and not of the statement: workers pass through a lane by the time.
    Field<Instant> enqueuedAt = field(name("given", "enqueued_at"), SQLDataType.INSTANT);
    var given =
        name("given")
            .asMaterialized(
                select(fields(RequestTable.WORKS))
                    .select(epochNo, clock().as("enqueued_at"))
                    .from(ours())
                    .crossJoin(RequestTable.of(RequestTable.WORKS))
                    .where(
                        isOneOf(
                            RequestTable.SCOPE_KEY.field(),
                            select(SCOPE.SCOPE_KEY)
                                .from(SCOPE)
                                .where(SCOPE.SCOPE_KEY.eq(any(SCOPES)))
                                .and(SCOPE.DISABLED_AT.isNull())))
                    .and(
                        isOneOf(
                            RequestTable.CONTRACT_KEY.field(),
                            select(CONTRACT.CONTRACT_KEY)
                                .from(CONTRACT)
                                .where(CONTRACT.CONTRACT_KEY.eq(any(CONTRACTS)))))
                    .and(coalesce(RequestTable.DEADLINE.field().gt(clock()), inline(true))));
    var kept =
        name("kept")
            .as(
                insertInto(WORK)
                    .columns(
                        WORK.ENQUEUED_AT,
                        WORK.SCOPE_KEY,
                        WORK.CONTRACT_KEY,
                        WORK.WORK_ID,
                        WORK.FINGERPRINT,
                        WORK.CONTRACT_NAME,
                        WORK.IDEMPOTENCY_KEY,
                        WORK.PAYLOAD,
                        WORK.HEADERS)
                    .select(
                        select(
                                enqueuedAt,
                                given(RequestTable.SCOPE_KEY),
                                given(RequestTable.CONTRACT_KEY),
                                given(RequestTable.WORK_ID),
                                given(RequestTable.FINGERPRINT),
                                given(RequestTable.CONTRACT_NAME),
                                given(RequestTable.IDEMPOTENCY_KEY),
                                given(RequestTable.PAYLOAD),
                                given(RequestTable.HEADERS).cast(WORK.HEADERS))
                            .from(table(name("given"))))
                    .onConflictDoNothing()
                    .returning(WORK.WORK_ID));
    Field<Instant> dueAt = coalesce(later(enqueuedAt, given(RequestTable.DELAY)), enqueuedAt);
    var dispatched =
        name("dispatched")
            .as(
                insertInto(DISPATCH)
                    .columns(
                        DISPATCH.DUE_AT,
                        DISPATCH.DEADLINE_AT,
                        DISPATCH.START_DEADLINE_AT,
                        DISPATCH.SCOPE_KEY,
                        DISPATCH.CONTRACT_KEY,
                        DISPATCH.EPOCH_NO,
                        DISPATCH.RANK,
                        DISPATCH.NOTIFY_ON_COMPLETION,
                        DISPATCH.WORK_ID)
                    .select(
                        select(
                                dueAt,
                                given(RequestTable.DEADLINE),
                                later(dueAt, given(RequestTable.MAX_AGE)),
                                given(RequestTable.SCOPE_KEY),
                                given(RequestTable.CONTRACT_KEY),
                                field(name("given", "epoch_no"), STORE.EPOCH_NO.getDataType()),
                                coalesce(given(RequestTable.RANK), inline(4))
                                    .cast(SQLDataType.SMALLINT),
                                coalesce(given(RequestTable.NOTIFY_ON_COMPLETION), inline(false)),
                                given(RequestTable.WORK_ID))
                            .from(table(name("given")))
                            // IS TRUE makes PostgreSQL hash the ids: it would plan a join for one
                            // row.
                            .where(
                                condition(
                                    "({0} in (select work_id from kept)) is true",
                                    given(RequestTable.WORK_ID))))
                    .returning(DISPATCH.WORK_ID));
    return Statement.ofRows(
        with(given, kept, dispatched).select(ACCEPTED).from(table(name("dispatched"))));
  }

  /** One row with the number of the epoch when store, epoch and isolation are right, else none. */
  private static Table<?> ours() {
    return select(STORE.EPOCH_NO)
        .from(STORE)
        .where(StoreSql.IS_OURS)
        .and(READ_COMMITTED)
        .asTable("ours");
  }

  private static Statement useScopes() {
    return Statement.of(
        insertInto(SCOPE)
            .columns(SCOPE.SCOPE_KEY, SCOPE.SCOPE_ID)
            .select(
                select(RequestTable.SCOPE_KEY.field(), RequestTable.SCOPE_ID.field())
                    .from(ours())
                    .crossJoin(RequestTable.of(RequestTable.SCOPES))
                    .orderBy(RequestTable.SCOPE_KEY.field()))
            .onConflictDoNothing());
  }

  private static Statement useContracts() {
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
                        interval(RequestTable.RETRY_INITIAL.field()),
                        interval(RequestTable.RETRY_MAXIMUM.field()),
                        interval(RequestTable.MAX_AGE.field()),
                        RequestTable.ATTEMPT_OFFSETS.field().cast(CONTRACT.ATTEMPT_OFFSETS),
                        interval(RequestTable.LEASE_DURATION.field()),
                        interval(RequestTable.ATTEMPT_TIMEOUT.field()),
                        coalesce(RequestTable.NOTIFY_ON_COMPLETION.field(), inline(false)))
                    .from(ours())
                    .crossJoin(RequestTable.of(RequestTable.CONTRACTS))
                    .orderBy(RequestTable.CONTRACT_KEY.field()))
            .onConflictDoNothing());
  }

  private static Statement explain() {
    return Statement.ofRows(
        select(RequestTable.WORK_ID.field(), IS_DISABLED, KNOWN_ID, IS_REPEATED, STATE, IS_LATE)
            .from(RequestTable.of(RequestTable.IDENTITIES))
            .leftJoin(
                lateral(
                    select(field(SCOPE.DISABLED_AT.isNotNull()).as("is_disabled"))
                        .from(SCOPE)
                        .where(SCOPE.SCOPE_KEY.eq(RequestTable.SCOPE_KEY.field()))
                        .offset(inline(0))
                        .asTable("used")))
            .on(noCondition())
            .leftJoin(lateral(holder(BY_KEY, WORK.IDEMPOTENCY_KEY, RequestTable.IDEMPOTENCY_KEY)))
            .on(noCondition()));
  }

  /**
   * The Work with one of the keys of a request. Three indexes begin with the scope, and for small
   * tables they cost the same; only the right one also gives this order. A plan with another one
   * would later read all Work of the scope.
   */
  private static Table<?> holder(
      String alias, Field<String> column, ArrayColumn<NewWork, String> key) {
    return select(WORK.WORK_ID, WORK.FINGERPRINT, WORK.FINAL_STATE)
        .from(WORK)
        .where(WORK.SCOPE_KEY.eq(RequestTable.SCOPE_KEY.field()))
        .and(column.between(key.field(), key.field()))
        .and(WORK.CONTRACT_NAME.eq(RequestTable.CONTRACT_NAME.field()))
        .orderBy(column)
        .limit(inline(1))
        .asTable(alias);
  }

  private static <T> Field<T> known(String found, TableField<?, T> column) {
    return field(name(found, column.getName()), column.getDataType());
  }

  private static <T> Field<T> given(ArrayColumn<NewWork, T> column) {
    return field(name("given", column.field().getName()), column.field().getDataType());
  }

  private static List<Field<?>> fields(List<ArrayColumn<NewWork, ?>> columns) {
    return columns.stream().<Field<?>>map(ArrayColumn::field).toList();
  }

  private static Condition isOneOf(Field<Long> key, Select<Record1<Long>> keys) {
    return condition("{0} = any (array ({1}))", key, keys);
  }

  private static Field<Duration> interval(Field<Long> micros) {
    return field("{0} * interval '1 microsecond'", CONTRACT.RETRY_INITIAL.getDataType(), micros);
  }

  private static Field<Instant> later(Field<Instant> time, Field<Long> micros) {
    return field("{0} + {1}", SQLDataType.INSTANT, time, interval(micros));
  }
}
