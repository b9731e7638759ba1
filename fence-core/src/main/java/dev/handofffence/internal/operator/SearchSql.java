package dev.handofffence.internal.operator;

import static dev.handofffence.generated.Tables.CONTRACT;
import static dev.handofffence.generated.Tables.DISPATCH;
import static dev.handofffence.generated.Tables.EPOCH;
import static dev.handofffence.generated.Tables.PERMIT;
import static dev.handofffence.generated.Tables.WORK;
import static dev.handofffence.generated.Tables.WORK_STATE;
import static dev.handofffence.internal.sql.Columns.column;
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
import dev.handofffence.internal.sql.Script;
import dev.handofffence.internal.sql.SessionSettings;
import dev.handofffence.internal.sql.Statement;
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
 * Finds Works of several scopes, the last accepted first. Each search looks at a bounded number of
 * Works, so that a filter which matches little cannot make it long.
 */
final class SearchSql {

  /** Where a search looks; the filter's other conditions are checked there. */
  enum Source {
    BY_KEY,
    BY_ID,
    /** Ready, leased and suspended. */
    UNENDED,
    SUSPENDED,
    LEASED,
    /** Not released since the last change of the epoch. */
    OF_OLD_EPOCH,
    /** Failed and cancelled. */
    WITHOUT_EFFECT,
    SUCCEEDED,
    UNENDED_OR_WITHOUT_EFFECT,
    ALL
  }

  /** The end of a search: no id is above it. */
  static final UUID ABOVE_ALL = new UUID(-1, -1);

  /** Stands for "any" in a filter: binds cannot be null. */
  private static final String ANY = "";

  private static final Param<Long[]> SCOPE_KEYS = param("scope_keys", SQLDataType.BIGINT.array());
  private static final Param<UUID> BEFORE = param("before", SQLDataType.UUID);
  private static final Param<Integer> EXAMINE = param("examine", SQLDataType.INTEGER);

  /** One row for each scope of the trip. */
  static final Table<?> GIVEN_SCOPES = table("unnest({0})", SCOPE_KEYS).as("given", "scope_key");

  static final Field<Long> GIVEN = field(name("given", "scope_key"), SQLDataType.BIGINT);
  private static final Field<Long> SCOPE_KEY =
      field(name("examined", "scope_key"), SQLDataType.BIGINT);

  static final Field<UUID> ID = field(name("examined", "id"), SQLDataType.UUID);
  static final Field<Integer> NUMBER = field(name("examined", "number"), SQLDataType.INTEGER);
  static final Field<Boolean> MATCHES = field(name("seen", "matches"), SQLDataType.BOOLEAN);

  /** Shows the rows of several scopes to the transaction. */
  static final Statement SHOW =
      Statement.of(
          select(SessionSettings.setLocally(StoreSql.SCOPES, SCOPE_KEYS.cast(SQLDataType.VARCHAR)))
              .select(StoreSql.plansByKeys()));

  private static final Map<Source, Script> SCRIPTS =
      Map.of(
          Source.BY_KEY, script(works(WORK.IDEMPOTENCY_KEY.eq(text("key")))),
          Source.BY_ID, script(works(WORK.WORK_ID.eq(CommandPreambleSql.WORK_ID))),
          Source.UNENDED, script(unended(trueCondition())),
          Source.SUSPENDED, script(suspended()),
          Source.LEASED, script(leased()),
          Source.OF_OLD_EPOCH,
              script(unended(DISPATCH.EPOCH_NO.lt(CommandPreambleSql.ACTIVE_EPOCH))),
          Source.WITHOUT_EFFECT, script(withoutEffect()),
          Source.SUCCEEDED, script(succeeded()),
          Source.UNENDED_OR_WITHOUT_EFFECT,
              script(unended(trueCondition()).unionAll(withoutEffect())),
          Source.ALL,
              script(unended(trueCondition()).unionAll(withoutEffect()).unionAll(succeeded())));

  private SearchSql() {}

  static Script script(Source source) {
    return Objects.requireNonNull(SCRIPTS.get(source));
  }

  static Binds binds(WorkFilter filter, Long[] scopeKeys) {
    return new Binds()
        .set("scope_keys", scopeKeys)
        .set("key", filter.key().orElse(ANY))
        .set("work_id", filter.workId().orElse(CommandPreambleSql.NO_WORK))
        .set(
            "state", filter.state().map(state -> state.name().toLowerCase(Locale.ROOT)).orElse(ANY))
        .set("contract", filter.contract().orElse(ANY))
        .set("code", filter.code().orElse(ANY))
        .set("since", filter.since().orElse(Instant.EPOCH).toEpochMilli() / 1000.0);
  }

  private static Script script(Select<Record2<Long, UUID>> source) {
    Field<UUID> id = field(name("source", "id"), SQLDataType.UUID);
    Field<Long> scopeKey = field(name("source", "scope_key"), SQLDataType.BIGINT);
    Table<?> examined =
        select(scopeKey, id, rowNumber().over().orderBy(id.desc()).as("number"))
            .from(source.asTable("source", "scope_key", "id"))
            .orderBy(id.desc())
            .limit(EXAMINE)
            .asTable("examined");
    Table<?> seen =
        WorkViewSql.ofAnyScope(WORK_STATE.SCOPE_KEY.eq(SCOPE_KEY).and(WORK_STATE.WORK_ID.eq(ID)))
            .offset(inline(0))
            .asTable("seen");
    return Script.of(
        SHOW,
        Statement.ofRows(
            select(ID, NUMBER, field(matches()).as(MATCHES))
                .select(WorkViewSql.COLUMNS.stream().map(c -> column("seen", c)).toList())
                .from(examined)
                .leftJoin(lateral(seen))
                .on(trueCondition())
                .where(matches())
                .or(NUMBER.eq(EXAMINE))
                .orderBy(ID.desc())));
  }

  private static Condition matches() {
    Field<String> code = text("code");
    return isAnyOr("state", column("seen", WORK_STATE.STATE))
        .and(isAnyOr("contract", column("seen", CONTRACT.NAME)))
        .and(
            code.eq(inline(ANY))
                .or(column("seen", WorkViewSql.CODE).eq(code))
                .or(column("seen", WORK_STATE.REASON).eq(code)))
        .and(
            condition(
                "{0} >= to_timestamp({1})",
                column("seen", WorkViewSql.CHANGED_AT), param("since", SQLDataType.DOUBLE)));
  }

  private static Condition isAnyOr(String filter, Field<String> column) {
    Field<String> wanted = text(filter);
    return wanted.eq(inline(ANY)).or(column.eq(wanted));
  }

  private static Param<String> text(String filter) {
    return param(filter, SQLDataType.VARCHAR);
  }

  private static Select<Record2<Long, UUID>> works(Condition which) {
    return ofEachScope(WORK.WORK_ID, WORK.SCOPE_KEY, which);
  }

  private static Select<Record2<Long, UUID>> unended(Condition which) {
    return ofEachScope(DISPATCH.WORK_ID, DISPATCH.SCOPE_KEY, which);
  }

  /** Looks through all leases, which are few: row-level security shows those of the scopes. */
  private static Select<Record2<Long, UUID>> leased() {
    return select(DISPATCH.SCOPE_KEY, DISPATCH.WORK_ID)
        .from(DISPATCH)
        .where(DISPATCH.STATE.eq(inline(DispatchState.leased)))
        .and(condition("({0}) is true", DISPATCH.SCOPE_KEY.eq(any(SCOPE_KEYS))))
        .and(condition("({0}) is true", DISPATCH.WORK_ID.lt(BEFORE)))
        .orderBy(DISPATCH.WORK_ID.desc())
        .limit(EXAMINE);
  }

  /** Work of an older epoch counts as suspended. */
  private static Select<Record2<Long, UUID>> suspended() {
    Condition isSuspended = DISPATCH.STATE.eq(inline(DispatchState.suspended));
    Condition isOld =
        DISPATCH.EPOCH_NO.lt(CommandPreambleSql.ACTIVE_EPOCH).and(exists(someOfOldEpoch()));
    return unended(isSuspended).unionAll(unended(isSuspended.not().and(isOld)));
  }

  /**
   * Usually there is none, and then no other row is read: one search for each epoch and contract.
   */
  private static Select<?> someOfOldEpoch() {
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
                .and(condition("({0}) is true", DISPATCH.SCOPE_KEY.eq(GIVEN)))
                .and(
                    condition(
                        "({0}) is true", DISPATCH.EPOCH_NO.lt(CommandPreambleSql.ACTIVE_EPOCH))));
  }

  private static Select<Record2<Long, UUID>> withoutEffect() {
    return works(WORK.FINAL_STATE.isNotNull().and(WORK.PAYLOAD.isNotNull()));
  }

  private static Select<Record2<Long, UUID>> succeeded() {
    return ofEachScope(
        PERMIT.WORK_ID, PERMIT.SCOPE_KEY, PERMIT.STATE.eq(inline(PermitState.applied)));
  }

  /** The newest of each scope, found by its own search along the key. */
  private static <R extends Record> Select<Record2<Long, UUID>> ofEachScope(
      TableField<R, UUID> id, TableField<R, Long> scopeKey, Condition which) {
    Table<?> newest =
        select(id)
            .from(id.getTable())
            .where(scopeKey.eq(GIVEN))
            .and(id.lt(BEFORE))
            .and(which)
            .orderBy(id.desc())
            .limit(EXAMINE)
            .asTable("newest");
    return select(GIVEN, column("newest", id)).from(GIVEN_SCOPES, lateral(newest));
  }
}
