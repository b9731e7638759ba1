package dev.handofffence.internal.operator;

import static dev.handofffence.generated.Tables.CONTRACT;
import static dev.handofffence.generated.Tables.DISPATCH;
import static dev.handofffence.generated.Tables.EPOCH;
import static dev.handofffence.generated.Tables.FAILING_CALL;
import static dev.handofffence.generated.Tables.PERMIT;
import static dev.handofffence.generated.Tables.SCOPE;
import static dev.handofffence.generated.Tables.WORK;
import static dev.handofffence.generated.Tables.WORK_STATE;
import static dev.handofffence.internal.sql.Columns.column;
import static dev.handofffence.internal.sql.Columns.named;
import static dev.handofffence.internal.sql.JooqCompat.exists;
import static org.jooq.impl.DSL.any;
import static org.jooq.impl.DSL.condition;
import static org.jooq.impl.DSL.field;
import static org.jooq.impl.DSL.inline;
import static org.jooq.impl.DSL.lateral;
import static org.jooq.impl.DSL.name;
import static org.jooq.impl.DSL.param;
import static org.jooq.impl.DSL.rowNumber;
import static org.jooq.impl.DSL.select;
import static org.jooq.impl.DSL.table;
import static org.jooq.impl.DSL.trueCondition;

import dev.handofffence.generated.enums.DispatchState;
import dev.handofffence.generated.enums.PermitState;
import dev.handofffence.internal.sql.Binds;
import dev.handofffence.internal.sql.Conditions;
import dev.handofffence.internal.sql.PlannerSql;
import dev.handofffence.internal.sql.SessionSettings;
import dev.handofffence.internal.sql.Statement;
import dev.handofffence.internal.sql.Times;
import dev.handofffence.internal.store.StoreSql;
import dev.handofffence.operator.WorkFilter;
import java.time.Instant;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import org.jooq.Condition;
import org.jooq.Field;
import org.jooq.Param;
import org.jooq.Record;
import org.jooq.Record2;
import org.jooq.Select;
import org.jooq.Table;
import org.jooq.TableField;
import org.jooq.impl.SQLDataType;

/**
 * Finds jobs in a batch of scopes, newest first. Each query examines a limited number of
 * candidates, even if few of them match.
 */
final class SearchSql {

  private static final Param<String> KEY = param("key", SQLDataType.VARCHAR);
  private static final Param<String> KEY_PREFIX = param("key_prefix", SQLDataType.VARCHAR);
  private static final Param<String> STATUS = param("status", SQLDataType.VARCHAR);
  private static final Param<String> STATE = param("state", SQLDataType.VARCHAR);
  private static final Param<String> CONTRACT_NAME = param("contract", SQLDataType.VARCHAR);
  private static final Param<String> CODE = param("code", SQLDataType.VARCHAR);

  static final Param<Double> SINCE = param("since", SQLDataType.DOUBLE);

  /** The candidate set to which the filter is applied. */
  enum Source {
    BY_KEY,
    /**
     * A limited number of jobs whose keys have the prefix. The set may be incomplete, so commands
     * must not use it.
     */
    BY_KEY_PREFIX,
    BY_ID,
    /** Ready, leased and suspended. */
    UNFINISHED,
    SUSPENDED,
    LEASED,
    /** Not released since the last epoch rotation. */
    OLD_EPOCH,
    /** Failed and canceled. */
    WITHOUT_EFFECT,
    SUCCEEDED,
    NOT_SUCCEEDED,

    /** With a failing completion callback or reconciler. */
    FAILING_CALL,
    ALL
  }

  private static final int MAX_PREFIX_MATCHES = 1_000;

  /** The initial cursor, which sorts after every job ID. */
  static final UUID MAX_ID = new UUID(-1, -1);

  /** Represents an unset condition, because bind values cannot be null. */
  private static final String ANY = "";

  static final Param<Long[]> SCOPE_KEYS = param("scope_keys", SQLDataType.BIGINT.array());
  static final Param<UUID> BEFORE = param("before", SQLDataType.UUID);
  static final Param<Integer> EXAMINE = param("examine", SQLDataType.INTEGER);

  private static final Field<Long> SCOPE_KEY = named("scope_key", SQLDataType.BIGINT);

  /** One row per scope in the batch. */
  static final Table<?> GIVEN_SCOPES =
      table("unnest({0})", SCOPE_KEYS).as("given", SCOPE_KEY.getName());

  static final Field<Long> GIVEN =
      field(name(GIVEN_SCOPES.getName(), SCOPE_KEY.getName()), SCOPE_KEY.getDataType());

  static final Field<UUID> ID = named("id", SQLDataType.UUID);
  static final Field<Integer> NUMBER = named("number", SQLDataType.INTEGER);
  static final Field<Boolean> MATCHES = named("matches", SQLDataType.BOOLEAN);

  /** Makes the batch of scopes visible to row-level security. */
  static final Statement PREAMBLE =
      Statement.of(
          select(SessionSettings.setLocally(StoreSql.SCOPES, SCOPE_KEYS.cast(SQLDataType.VARCHAR)))
              .select(PlannerSql.USE_INDEXES));

  private static final Map<Source, Statement> QUERIES =
      Map.ofEntries(
          Map.entry(Source.BY_KEY, query(byKeyRange(KEY, KEY))),
          Map.entry(
              Source.BY_ID,
              query(jobs(WORK.WORK_ID.eq(CommandPreambleSql.WORK_ID)).union(byProviderKey()))),
          Map.entry(Source.BY_KEY_PREFIX, query(byKeyPrefix())),
          Map.entry(Source.UNFINISHED, query(unfinished(trueCondition()))),
          Map.entry(Source.SUSPENDED, query(suspended())),
          Map.entry(Source.LEASED, query(leased())),
          Map.entry(
              Source.OLD_EPOCH,
              query(unfinished(DISPATCH.EPOCH_NO.lt(CommandPreambleSql.ACTIVE_EPOCH)))),
          Map.entry(Source.WITHOUT_EFFECT, query(withoutEffect())),
          Map.entry(Source.SUCCEEDED, query(succeeded())),
          Map.entry(
              Source.NOT_SUCCEEDED, query(unfinished(trueCondition()).unionAll(withoutEffect()))),
          Map.entry(
              Source.ALL,
              query(unfinished(trueCondition()).unionAll(withoutEffect()).unionAll(succeeded()))),
          Map.entry(
              Source.FAILING_CALL,
              query(
                  newestPerScope(FAILING_CALL.WORK_ID, FAILING_CALL.SCOPE_KEY, trueCondition()))));

  private SearchSql() {}

  static Statement query(Source source) {
    return Objects.requireNonNull(QUERIES.get(source));
  }

  static Binds binds(WorkFilter filter, Long[] scopeKeys) {
    return new Binds()
        .set(SCOPE_KEYS, scopeKeys)
        .set(CommandPreambleSql.SCOPE_ID, filter.scope().orElse(ANY))
        .set(KEY, filter.key().orElse(ANY))
        .set(KEY_PREFIX, filter.keyPrefix().orElse(ANY))
        .set(STATUS, filter.status().map(WorkStatusSql::text).orElse(ANY))
        .set(CommandPreambleSql.WORK_ID, filter.workId().orElse(CommandPreambleSql.NO_WORK))
        .set(STATE, filter.state().map(state -> state.name().toLowerCase(Locale.ROOT)).orElse(ANY))
        .set(CONTRACT_NAME, filter.contract().orElse(ANY))
        .set(CODE, filter.code().orElse(ANY))
        .set(SINCE, filter.since().orElse(Instant.EPOCH).toEpochMilli() / 1000.0);
  }

  private static Statement query(Select<Record2<Long, UUID>> source) {
    Table<?> candidates = source.asTable("source", SCOPE_KEY.getName(), ID.getName());
    Field<UUID> id = column(candidates, ID);
    Table<?> examined =
        select(column(candidates, SCOPE_KEY), id, rowNumber().over().orderBy(id.desc()).as(NUMBER))
            .from(candidates)
            .orderBy(id.desc())
            .limit(EXAMINE)
            .asTable("examined");
    Table<?> job =
        WorkViewSql.ofAnyScope(
                WORK_STATE
                    .SCOPE_KEY
                    .eq(column(examined, SCOPE_KEY))
                    .and(WORK_STATE.WORK_ID.eq(column(examined, ID))))
            .offset(inline(0))
            .asTable("job");
    return Statement.ofRows(
        select(column(examined, ID), column(examined, NUMBER), field(matches(job)).as(MATCHES))
            .select(WorkViewSql.COLUMNS.stream().map(c -> column(job, c)).toList())
            .from(examined)
            .leftJoin(lateral(job))
            .on(trueCondition())
            .where(matches(job))
            .or(column(examined, NUMBER).eq(EXAMINE))
            .orderBy(column(examined, ID).desc()));
  }

  private static Condition matches(Table<?> job) {

    return matchesIfSet(STATE, column(job, WORK_STATE.STATE))
        .and(matchesIfSet(STATUS, column(job, WorkViewSql.STATUS)))
        .and(
            condition(
                "pg_catalog.starts_with({0}, {1})",
                column(job, WORK_STATE.IDEMPOTENCY_KEY), KEY_PREFIX))
        .and(matchesIfSet(CommandPreambleSql.SCOPE_ID, column(job, SCOPE.SCOPE_ID)))
        .and(matchesIfSet(CONTRACT_NAME, column(job, CONTRACT.NAME)))
        .and(
            CODE.eq(inline(ANY))
                .or(column(job, WorkViewSql.CODE).eq(CODE))
                .or(column(job, WORK_STATE.REASON).eq(CODE)))
        .and(column(job, WorkViewSql.CHANGED_AT).ge(Times.since1970(SINCE)));
  }

  private static Condition matchesIfSet(Param<String> criterion, Field<String> column) {

    return criterion.eq(inline(ANY)).or(column.eq(criterion));
  }

  private static Select<Record2<Long, UUID>> jobs(Condition condition) {
    return newestPerScope(WORK.WORK_ID, WORK.SCOPE_KEY, condition);
  }

  /** Uses a range, because a generic plan cannot derive one from a pattern. */
  private static Select<Record2<Long, UUID>> byKeyPrefix() {
    Field<String> end =
        KEY_PREFIX.concat(
            field("pg_catalog.chr({0})", SQLDataType.VARCHAR, inline(Character.MAX_CODE_POINT)));
    return byKeyRange(KEY_PREFIX, end);
  }

  /** The order forces the key index, also for a single key. */
  private static Select<Record2<Long, UUID>> byKeyRange(Field<String> first, Field<String> last) {
    Table<?> keys =
        select(WORK.WORK_ID)
            .from(WORK)
            .where(WORK.SCOPE_KEY.eq(GIVEN))
            .and(WORK.IDEMPOTENCY_KEY.between(first, last))
            .orderBy(WORK.IDEMPOTENCY_KEY.desc())
            .limit(inline(MAX_PREFIX_MATCHES))
            .asTable("keys");
    Field<UUID> id = column(keys, WORK.WORK_ID);
    return select(GIVEN, id).from(GIVEN_SCOPES, lateral(keys)).where(id.lt(BEFORE));
  }

  private static Select<Record2<Long, UUID>> byProviderKey() {
    return select(WORK.SCOPE_KEY, WORK.WORK_ID)
        .from(WORK)
        .where(WORK.PROVIDER_KEY.eq(CommandPreambleSql.WORK_ID))
        .and(Conditions.isTrue(WORK.SCOPE_KEY.eq(any(SCOPE_KEYS))))
        .and(Conditions.isTrue(WORK.WORK_ID.lt(BEFORE)));
  }

  private static Select<Record2<Long, UUID>> unfinished(Condition condition) {
    return newestPerScope(DISPATCH.WORK_ID, DISPATCH.SCOPE_KEY, condition);
  }

  /** Scans the lease index, which is small, instead of each scope's backlog. */
  private static Select<Record2<Long, UUID>> leased() {
    return select(DISPATCH.SCOPE_KEY, DISPATCH.WORK_ID)
        .from(DISPATCH)
        .where(DISPATCH.STATE.eq(inline(DispatchState.leased)))
        .and(Conditions.isTrue(DISPATCH.SCOPE_KEY.eq(any(SCOPE_KEYS))))
        .and(Conditions.isTrue(DISPATCH.WORK_ID.lt(BEFORE)))
        .orderBy(DISPATCH.WORK_ID.desc())
        .limit(EXAMINE);
  }

  /** Jobs of an earlier epoch count as suspended. */
  private static Select<Record2<Long, UUID>> suspended() {
    Condition isSuspended = DISPATCH.STATE.eq(inline(DispatchState.suspended));
    Condition isOld =
        DISPATCH.EPOCH_NO.lt(CommandPreambleSql.ACTIVE_EPOCH).and(exists(oldEpochProbe()));
    return unfinished(isSuspended).unionAll(unfinished(isSuspended.not().and(isOld)));
  }

  /** Avoids scanning the backlog in the usual case that no job has an earlier epoch. */
  private static Select<?> oldEpochProbe() {
    Table<?> ready =
        select(inline(1).as("found"))
            .from(DISPATCH)
            .where(DISPATCH.STATE.eq(inline(DispatchState.ready)))
            .and(DISPATCH.EPOCH_NO.eq(EPOCH.EPOCH_NO))
            .and(DISPATCH.CONTRACT_KEY.eq(CONTRACT.CONTRACT_KEY))
            .and(DISPATCH.SCOPE_KEY.eq(GIVEN))
            .limit(inline(1))
            .asTable("ready");
    return select(inline(1))
        .from(EPOCH, CONTRACT, lateral(ready))
        .where(EPOCH.EPOCH_NO.lt(CommandPreambleSql.ACTIVE_EPOCH))
        .unionAll(
            select(inline(1))
                .from(DISPATCH)
                .where(DISPATCH.STATE.eq(inline(DispatchState.leased)))
                .and(Conditions.isTrue(DISPATCH.SCOPE_KEY.eq(GIVEN)))
                .and(Conditions.isTrue(DISPATCH.EPOCH_NO.lt(CommandPreambleSql.ACTIVE_EPOCH))));
  }

  private static Select<Record2<Long, UUID>> withoutEffect() {
    return jobs(WORK.FINAL_STATE.isNotNull().and(WORK.PAYLOAD.isNotNull()));
  }

  private static Select<Record2<Long, UUID>> succeeded() {
    return newestPerScope(
        PERMIT.WORK_ID, PERMIT.SCOPE_KEY, PERMIT.STATE.eq(inline(PermitState.applied)));
  }

  /** Selects the newest candidates, with one index scan per scope. */
  private static <R extends Record> Select<Record2<Long, UUID>> newestPerScope(
      TableField<R, UUID> id, TableField<R, Long> scopeKey, Condition condition) {
    Table<?> newest =
        select(id)
            .from(id.getTable())
            .where(scopeKey.eq(GIVEN))
            .and(id.lt(BEFORE))
            .and(condition)
            .orderBy(id.desc())
            .limit(EXAMINE)
            .asTable("newest");
    return select(GIVEN, column(newest, id)).from(GIVEN_SCOPES, lateral(newest));
  }
}
