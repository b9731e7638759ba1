package dev.handofffence.internal.schedule;

import static dev.handofffence.generated.Tables.SCHEDULE;
import static dev.handofffence.generated.Tables.SCHEDULE_QUEUE;
import static dev.handofffence.internal.schedule.ScheduleSql.SCOPE_KEY;
import static dev.handofffence.internal.sql.SessionSettings.clock;
import static dev.handofffence.internal.sql.SessionSettings.function;
import static org.jooq.impl.DSL.any;
import static org.jooq.impl.DSL.condition;
import static org.jooq.impl.DSL.inline;
import static org.jooq.impl.DSL.param;
import static org.jooq.impl.DSL.select;
import static org.jooq.impl.DSL.when;

import dev.handofffence.WorkContract;
import dev.handofffence.internal.sql.Binds;
import dev.handofffence.internal.sql.PlannerSql;
import dev.handofffence.internal.sql.RoundTrip;
import dev.handofffence.internal.sql.Rows;
import dev.handofffence.internal.sql.Script;
import dev.handofffence.internal.sql.Statement;
import dev.handofffence.internal.sql.Times;
import dev.handofffence.internal.store.StoreSql;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import org.jooq.Condition;
import org.jooq.Field;
import org.jooq.Param;
import org.jooq.SortField;
import org.jooq.impl.DSL;
import org.jooq.impl.SQLDataType;

/** The statements that find and lock due schedules. */
final class DueSql {
  /**
   * How far ahead a poll looks for the next due schedule. It is also the interval at which a worker
   * checks that the schedules in its configuration are still stored as it declares them.
   */
  static final Duration LOOKAHEAD = Duration.ofMinutes(1);

  static final Field<Double> SECONDS_UNTIL_DUE =
      Times.secondsBetween(clock(), SCHEDULE_QUEUE.DUE_AT).as("seconds_until_due");

  /** Limits {@link DueOrder#URGENT} to the schedules that became due in so many seconds. */
  static final Param<Double> RECENT_SECONDS = param("recent_seconds", SQLDataType.DOUBLE);

  private static final Field<Instant> TRANSACTION_TIME = function("now", SQLDataType.INSTANT);
  private static final Param<Long[]> SKIPPED_SCOPES =
      param("skipped_scopes", SQLDataType.BIGINT.array());
  private static final Param<String[]> CONTRACTS = param("contracts", SQLDataType.CLOB.array());
  private static final Param<String[]> DECLARED_NAMES = param("declared", SQLDataType.CLOB.array());
  private static final Param<Integer> LIMIT = param("limit", SQLDataType.INTEGER);

  private static final Statement USE_INDEXES =
      Statement.of(select(PlannerSql.USE_INDEXES).select(PlannerSql.NO_SORT));
  private static final Statement BEFORE_LOCK =
      Statement.of(select(StoreSql.LIMIT_IDLE_TIME, PlannerSql.NO_SORT));
  private static final Map<DueOrder, Statement> POLLS = byOrder(DueSql::pollQuery);
  private static final Map<DueOrder, Statement> LOCKS = byOrder(DueSql::lockQuery);

  private DueSql() {}

  private static Map<DueOrder, Statement> byOrder(Function<DueOrder, Statement> query) {
    Map<DueOrder, Statement> queries = new EnumMap<>(DueOrder.class);
    for (DueOrder order : DueOrder.values()) {
      queries.put(order, query.apply(order));
    }
    return queries;
  }

  private static Statement pollQuery(DueOrder order) {
    Field<Instant> until =
        order == DueOrder.OLDEST
            ? Times.plusSeconds(TRANSACTION_TIME, inline(LOOKAHEAD.toSeconds()))
            : TRANSACTION_TIME;
    return Statement.ofRows(
        select(SCHEDULE_QUEUE.SCOPE_KEY, SECONDS_UNTIL_DUE)
            .from(SCHEDULE_QUEUE)
            .where(SCHEDULE_QUEUE.DUE_AT.le(until))
            .and(includes(order, SCHEDULE_QUEUE.DUE_AT, SCHEDULE_QUEUE.URGENT))
            .and(SCHEDULE_QUEUE.SCOPE_KEY.ne(DSL.all(SKIPPED_SCOPES)))
            .and(
                canFire(
                    SCHEDULE_QUEUE.CONTRACT_NAME,
                    SCHEDULE_QUEUE.CONTRACT_VERSION,
                    SCHEDULE_QUEUE.DECLARED_NAMES))
            .orderBy(sorted(order, SCHEDULE_QUEUE.DUE_AT))
            .limit(inline(order.pollLimit())));
  }

  private static Statement lockQuery(DueOrder order) {
    Field<String[]> namesIfDeclared =
        when(SCHEDULE.MANIFEST_ENTRY.isNotNull(), DSL.array(SCHEDULE.NAME, SCHEDULE.NEW_NAME));
    return Statement.ofRows(
        select(SCHEDULE.fields())
            .select(FiringSql.SCOPE_ID, ScheduleSql.READ_AT)
            .from(SCHEDULE)
            .where(SCHEDULE.SCOPE_KEY.eq(SCOPE_KEY))
            .and(SCHEDULE.DUE_AT.le(TRANSACTION_TIME))
            .and(includes(order, SCHEDULE.DUE_AT, SCHEDULE.URGENT))
            .and(FiringSql.enabledScope().isNotNull())
            .and(canFire(SCHEDULE.CONTRACT_NAME, SCHEDULE.CONTRACT_VERSION, namesIfDeclared))
            .orderBy(sorted(order, SCHEDULE.DUE_AT))
            .limit(LIMIT)
            .forUpdate()
            .skipLocked());
  }

  private static Condition includes(DueOrder order, Field<Instant> dueAt, Field<Boolean> isUrgent) {
    // Under row-level security, only a subquery can make this time an index condition.
    var since = select(Times.plusSeconds(TRANSACTION_TIME, RECENT_SECONDS.neg()));
    return order == DueOrder.URGENT ? condition(isUrgent).and(dueAt.ge(since)) : DSL.noCondition();
  }

  private static SortField<Instant> sorted(DueOrder order, Field<Instant> dueAt) {
    return order == DueOrder.NEWEST ? dueAt.desc() : dueAt.asc();
  }

  /**
   * Whether this worker may fire a schedule. The worker must support the schedule's contract
   * version. If the schedule was declared in a worker's configuration, this worker's configuration
   * must include it too.
   *
   * @param declaredNames the schedule's original name and any new name, or SQL NULL if the
   *     application has stored the schedule through the queue instead of declaring it
   */
  private static Condition canFire(
      Field<String> contract, Field<String> version, Field<String[]> declaredNames) {
    return contract
        .concat(inline("/"), version)
        .eq(any(CONTRACTS))
        .and(declaredNames.isNull().or(DSL.condition("{0} && {1}", declaredNames, DECLARED_NAMES)));
  }

  /** Binds the contract versions and declared schedules of a worker, for {@link #canFire}. */
  static Binds filter(Collection<WorkContract<?, ?>> contracts, Collection<String> declaredNames) {
    return new Binds()
        .set(
            CONTRACTS,
            contracts.stream()
                .flatMap(
                    each -> each.versions().stream().map(version -> each.name() + "/" + version))
                .toArray(String[]::new))
        .set(DECLARED_NAMES, declaredNames.toArray(String[]::new));
  }

  /**
   * Finds due schedules of all scopes. {@link DueOrder#OLDEST} also finds those that become due
   * within {@link #LOOKAHEAD}.
   */
  static Rows poll(
      Connection dispatcher, DueOrder order, Binds filter, Collection<Long> skippedScopes)
      throws SQLException {
    Statement poll = Objects.requireNonNull(POLLS.get(order));
    filter.set(SKIPPED_SCOPES, skippedScopes.toArray(Long[]::new));
    return RoundTrip.execute(dispatcher, Script.of(USE_INDEXES, poll), filter).of(poll);
  }

  /**
   * Locks a scope's first due schedules, skipping those that other transactions have locked. Then
   * sets {@link FiringSql#SAVEPOINT}, which the transaction's commit releases.
   */
  static List<StoredSchedule> lock(
      Connection transaction, long scopeKey, DueOrder order, int limit, Binds filter)
      throws SQLException {
    Statement lock = Objects.requireNonNull(LOCKS.get(order));
    Script script = Script.of(BEFORE_LOCK, lock, FiringSql.SAVEPOINT.set());
    filter.set(SCOPE_KEY, scopeKey).set(LIMIT, limit);
    return RoundTrip.execute(transaction, script, filter).of(lock).map(StoredSchedule::new);
  }
}
