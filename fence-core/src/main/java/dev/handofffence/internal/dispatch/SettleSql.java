package dev.handofffence.internal.dispatch;

import static dev.handofffence.generated.Tables.DISPATCH;
import static dev.handofffence.generated.Tables.PERMIT;
import static dev.handofffence.generated.Tables.WORK;
import static dev.handofffence.internal.dispatch.TransitionSql.done;
import static dev.handofffence.internal.sql.Columns.column;
import static dev.handofffence.internal.sql.Columns.cte;
import static dev.handofffence.internal.sql.Columns.isScope;
import static org.jooq.impl.DSL.condition;
import static org.jooq.impl.DSL.count;
import static org.jooq.impl.DSL.field;
import static org.jooq.impl.DSL.inline;
import static org.jooq.impl.DSL.lateral;
import static org.jooq.impl.DSL.least;
import static org.jooq.impl.DSL.name;
import static org.jooq.impl.DSL.param;
import static org.jooq.impl.DSL.select;
import static org.jooq.impl.DSL.update;
import static org.jooq.impl.DSL.when;
import static org.jooq.impl.DSL.with;

import dev.handofffence.generated.enums.DispatchState;
import dev.handofffence.generated.tables.Dispatch;
import dev.handofffence.generated.tables.Work;
import dev.handofffence.internal.sql.GivenRows;
import dev.handofffence.internal.sql.SessionSettings;
import dev.handofffence.internal.sql.Statement;
import dev.handofffence.internal.store.StoreSql;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.jooq.CommonTableExpression;
import org.jooq.Condition;
import org.jooq.Field;
import org.jooq.Param;
import org.jooq.Record;
import org.jooq.Select;
import org.jooq.SelectForUpdateOfStep;
import org.jooq.Table;
import org.jooq.impl.DSL;
import org.jooq.impl.SQLDataType;

/**
 * Ends claims by the rules, with any mix of exits.
 *
 * <p>Every Work is locked, since only its dispatch row tells whether it ends: all Works in order,
 * before the first dispatch row. A step that waited for one Work after the other, each with its
 * row, could meet a handoff that has the next Work and wants a row.
 */
final class SettleSql {

  static final Param<Long[]> SCOPE_KEYS = GivenRows.array("scope_keys", SQLDataType.BIGINT);
  static final Param<UUID[]> WORK_IDS = GivenRows.array("work_ids", SQLDataType.UUID);
  static final Param<Integer[]> GENERATIONS = GivenRows.array("generations", SQLDataType.INTEGER);
  static final Param<String[]> EXITS = GivenRows.array("exits", SQLDataType.CLOB);
  static final Param<String[]> CODES = GivenRows.array("codes", SQLDataType.CLOB);
  static final Param<byte[][]> RESULTS = GivenRows.array("results", SQLDataType.BLOB);

  private static final GivenRows REPORTS =
      GivenRows.of("given", SCOPE_KEYS, WORK_IDS, GENERATIONS, EXITS, CODES, RESULTS);
  private static final GivenRows KEYS = GivenRows.of("given", SCOPE_KEYS, WORK_IDS, GENERATIONS);

  private static final Dispatch ROW = DISPATCH.as("r");
  private static final Field<Instant> CLOCK = SessionSettings.clock();

  private static final Condition IS_READY = ROW.STATE.eq(inline(DispatchState.ready));
  private static final Condition IS_LEASED = ROW.STATE.eq(inline(DispatchState.leased));
  private static final Condition IS_THE_OWNERS =
      IS_LEASED.and(ROW.LEASE_OWNER.eq(param("owner", SQLDataType.UUID)));
  private static final Condition IS_OVERDUE =
      IS_LEASED
          .and(ROW.LEASE_EXPIRES_AT.le(CLOCK))
          .or(IS_READY.and(least(ROW.DEADLINE_AT, ROW.START_DEADLINE_AT).le(CLOCK)));

  /** Reports of the owner; passes over locked rows. Returns number and next. */
  static final Statement REPORTED = settle(REPORTS, reported(), IS_THE_OWNERS, true);

  /** The same, waiting for the locks. */
  static final Statement REPORTED_PATIENTLY = settle(REPORTS, reported(), IS_THE_OWNERS, false);

  /** Leases that have ended and Work whose last moment has passed; passes over locked rows. */
  static final Statement OVERDUE = settle(KEYS, overdue(), IS_OVERDUE, true);

  private SettleSql() {}

  private static Statement settle(
      GivenRows given, List<Field<?>> exit, Condition mayBeSettled, boolean skipsLocked) {
    List<CommonTableExpression<?>> steps = new ArrayList<>();
    steps.add(works(given, skipsLocked));
    steps.add(held(exit, mayBeSettled, skipsLocked));
    steps.addAll(TransitionSql.ctes());
    steps.add(settlePermits());
    return Statement.ofRows(
        with(steps)
            .select(done(TransitionSql.NUMBER), done(TransitionSql.NEXT))
            .from(cte(TransitionSql.DONE)));
  }

  private static List<Field<?>> reported() {
    return List.of(
        works(EXITS).as(TransitionSql.EXIT),
        works(CODES).as(TransitionSql.CODE),
        works(RESULTS).as(TransitionSql.RESULT));
  }

  private static List<Field<?>> overdue() {
    return List.of(
        when(IS_READY, inline(TransitionSql.text(Exit.EXPIRED)))
            .otherwise(inline(TransitionSql.text(Exit.LOST)))
            .as(TransitionSql.EXIT),
        when(IS_LEASED, inline("lease_expired"))
            .when(ROW.DEADLINE_AT.le(CLOCK), inline("deadline_passed"))
            .otherwise(inline("max_age_passed"))
            .as(TransitionSql.CODE),
        inline(null, PERMIT.RESULT).as(TransitionSql.RESULT));
  }

  private static CommonTableExpression<?> works(GivenRows given, boolean skipsLocked) {
    Work w = WORK.as("w");
    Table<?> ordered =
        select(DSL.asterisk())
            .from(given.table())
            .orderBy(given.column(SCOPE_KEYS), given.column(WORK_IDS))
            .asTable("given");
    Select<?> work =
        locked(
            select(w.ENQUEUED_AT)
                .from(w)
                .where(w.SCOPE_KEY.eq(given.column(SCOPE_KEYS)))
                .and(w.WORK_ID.eq(given.column(WORK_IDS)))
                .forNoKeyUpdate(),
            skipsLocked);
    return name("works")
        .asMaterialized(
            select(ordered.asterisk(), column("w", WORK.ENQUEUED_AT))
                .from(ordered, lateral(work.asTable("w"))));
  }

  private static CommonTableExpression<?> held(
      List<Field<?>> exit, Condition mayBeSettled, boolean skipsLocked) {
    Select<?> row =
        locked(
            select(TransitionSql.ofDispatch("r"))
                .from(ROW)
                .where(ROW.SCOPE_KEY.eq(works(SCOPE_KEYS)))
                .and(ROW.WORK_ID.eq(works(WORK_IDS)))
                .and(ROW.LEASE_GENERATION.eq(works(GENERATIONS)))
                .and(ROW.EPOCH_NO.eq(StoreSql.epochNo()))
                // Keeps the server from looking among all leases: it finds the row by its key.
                .and("({0}) is true", mayBeSettled)
                .forUpdate(),
            skipsLocked);
    return name(TransitionSql.HELD)
        .asMaterialized(
            select(TransitionSql.ofDispatch("r"))
                .select(exit)
                .select(
                    column("works", TransitionSql.NUMBER),
                    column("works", WORK.ENQUEUED_AT),
                    SessionSettings.clock().as(TransitionSql.NOW),
                    inline(false).as(TransitionSql.DISABLED))
                .from(cte("works"), lateral(row.asTable("r")))
                .where(field(select(count()).from(cte("works"))).gt(inline(0))));
  }

  private static CommonTableExpression<?> settlePermits() {
    return name("settled")
        .as(
            update(PERMIT)
                .set(PERMIT.STATE, TransitionSql.settled())
                .set(PERMIT.SETTLED_AT, done(TransitionSql.NOW))
                .set(PERMIT.CODE, done(TransitionSql.CODE))
                .set(PERMIT.RESULT, done(TransitionSql.RESULT))
                .from(cte(TransitionSql.DONE))
                .where(condition(done(TransitionSql.IS_PERMITTED)))
                .and(isScope(PERMIT.SCOPE_KEY, done(DISPATCH.SCOPE_KEY)))
                .and(PERMIT.WORK_ID.eq(done(DISPATCH.WORK_ID)))
                .and(PERMIT.LEASE_GENERATION.eq(done(DISPATCH.LEASE_GENERATION)))
                .returning(PERMIT.WORK_ID));
  }

  private static <R extends Record> Select<R> locked(
      SelectForUpdateOfStep<R> query, boolean skipsLocked) {
    return skipsLocked ? query.skipLocked() : query;
  }

  @SuppressWarnings("unchecked") // the type of the elements
  private static <T> Field<T> works(Param<T[]> array) {
    return (Field<T>)
        field(name("works", array.getParamName()), array.getDataType().getArrayComponentDataType());
  }
}
