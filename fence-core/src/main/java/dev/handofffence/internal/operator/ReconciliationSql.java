package dev.handofffence.internal.operator;

import static dev.handofffence.generated.Tables.CONTRACT;
import static dev.handofffence.generated.Tables.DISPATCH;
import static dev.handofffence.generated.Tables.DISPATCH_QUEUE;
import static dev.handofffence.generated.Tables.SCOPE;
import static dev.handofffence.generated.Tables.WORK;
import static dev.handofffence.internal.sql.Columns.column;
import static dev.handofffence.internal.sql.Columns.cte;
import static org.jooq.impl.DSL.field;
import static org.jooq.impl.DSL.greatest;
import static org.jooq.impl.DSL.inline;
import static org.jooq.impl.DSL.lateral;
import static org.jooq.impl.DSL.least;
import static org.jooq.impl.DSL.name;
import static org.jooq.impl.DSL.param;
import static org.jooq.impl.DSL.select;
import static org.jooq.impl.DSL.table;
import static org.jooq.impl.DSL.trueCondition;
import static org.jooq.impl.DSL.update;
import static org.jooq.impl.DSL.withRecursive;

import dev.handofffence.generated.tables.Dispatch;
import dev.handofffence.internal.sql.Script;
import dev.handofffence.internal.sql.SessionSettings;
import dev.handofffence.internal.sql.Statement;
import dev.handofffence.internal.sql.Times;
import dev.handofffence.internal.store.StoreSql;
import java.time.Instant;
import org.jooq.CommonTableExpression;
import org.jooq.Condition;
import org.jooq.Field;
import org.jooq.Select;
import org.jooq.Table;
import org.jooq.impl.SQLDataType;

/** Finding suspended Work that a provider may be asked about, and taking it to ask. */
final class ReconciliationSql {

  /** How many scopes one search visits. */
  static final int SCOPES = 100;

  /** How many Works it returns of each, so that a flood of one scope hides no other. */
  private static final int OF_A_SCOPE = 4;

  /** Doubling the shortest delay, 1 ms, so often exceeds the longest, 366 days. */
  private static final int ENOUGH_DOUBLINGS = 40;

  private static final Field<Instant> NOW = SessionSettings.clock();

  /** A worker that lost its lease just before the provider call has heard of it by then. */
  static final Field<Instant> FIRST_ASKED_AT =
      Times.plus(NOW, greatest(CONTRACT.RETRY_INITIAL, CONTRACT.LEASE_DURATION));

  /** Number of the visited scope, from 1. */
  static final Field<Integer> NUMBER = field(name("visited", "number"), SQLDataType.INTEGER);

  /**
   * Visits scopes behind the last one, in the order of their keys. Each has one row at least,
   * without a Work when there is nothing due in it.
   */
  static final Script FIND = Script.of(Statement.of(select(StoreSql.plansByKeys())), find());

  /**
   * Puts one Work off for all others and reads what its reconciler needs. Locked rows are passed
   * over. A crash may take it back: then the provider is asked once more.
   */
  static final Script TAKE =
      Script.of(
          Statement.of(
              select(
                      StoreSql.flushesCommit(false),
                      StoreSql.EPOCH_LOCK,
                      CommandPreambleSql.SHOW_SCOPE)
                  .select(StoreSql.plansByKeys())),
          StoreSql.READ,
          take());

  private ReconciliationSql() {}

  private static Statement find() {
    Field<Long> scopeKey = field(name("visited", "scope_key"), SQLDataType.BIGINT);
    Table<?> given =
        table(
                "unnest({0}, {1})",
                param("names", SQLDataType.VARCHAR.array()),
                param("versions", SQLDataType.VARCHAR.array()))
            .as("given", "name", "version");
    CommonTableExpression<?> wanted =
        name("wanted")
            .asMaterialized(
                select(CONTRACT.CONTRACT_KEY)
                    .from(CONTRACT)
                    .join(given)
                    .on(CONTRACT.NAME.eq(column("given", CONTRACT.NAME)))
                    .and(CONTRACT.VERSION.eq(column("given", CONTRACT.VERSION))));
    Table<?> next =
        ofEachContract(DISPATCH_QUEUE.SCOPE_KEY.gt(scopeKey), DISPATCH_QUEUE.SCOPE_KEY, 1)
            .asTable("next");
    CommonTableExpression<?> visited =
        name("visited")
            .fields("scope_key", "number")
            .as(
                select(param("after_scope", SQLDataType.BIGINT), inline(0))
                    .unionAll(
                        select(column("next", DISPATCH_QUEUE.SCOPE_KEY), NUMBER.plus(inline(1)))
                            .from(cte("visited"), lateral(next))
                            .where(NUMBER.lt(inline(SCOPES)))));
    Table<?> due =
        ofEachContract(
                DISPATCH_QUEUE
                    .SCOPE_KEY
                    .eq(scopeKey)
                    .and(
                        DISPATCH_QUEUE.RECONCILE_AT.le(
                            SessionSettings.function("now", SQLDataType.INSTANT))),
                DISPATCH_QUEUE.RECONCILE_AT,
                OF_A_SCOPE)
            .asTable("due");
    return Statement.ofRows(
        withRecursive(wanted, visited)
            .select(NUMBER, scopeKey, column("due", DISPATCH_QUEUE.WORK_ID))
            .from(cte("visited"))
            .leftJoin(lateral(due))
            .on(trueCondition())
            .where(NUMBER.gt(inline(0)))
            .orderBy(NUMBER)
            .limit(param("limit", SQLDataType.INTEGER)));
  }

  /** The first places of the wanted contracts, by one search for each of them. */
  private static Select<?> ofEachContract(Condition which, Field<?> order, int limit) {
    Table<?> place =
        select(DISPATCH_QUEUE.SCOPE_KEY, DISPATCH_QUEUE.WORK_ID, DISPATCH_QUEUE.RECONCILE_AT)
            .from(DISPATCH_QUEUE)
            .where(DISPATCH_QUEUE.EPOCH_NO.eq(CommandPreambleSql.ACTIVE_EPOCH))
            .and(DISPATCH_QUEUE.CONTRACT_KEY.eq(column("wanted", CONTRACT.CONTRACT_KEY)))
            .and(DISPATCH_QUEUE.RECONCILE_AT.isNotNull())
            .and(which)
            .orderBy(order)
            .limit(inline(limit))
            .asTable("place");
    return select(place.fields())
        .from(cte("wanted"), lateral(place))
        .orderBy(column("place", order))
        .limit(inline(limit));
  }

  private static Statement take() {
    Dispatch row = DISPATCH.as("r");
    Table<?> held =
        select(row.SCOPE_KEY, row.WORK_ID, row.CONTRACT_KEY)
            .from(row)
            .where(row.SCOPE_KEY.eq(CommandPreambleSql.SCOPE_KEY))
            .and(row.WORK_ID.eq(CommandPreambleSql.WORK_ID))
            .and(row.EPOCH_NO.eq(StoreSql.epochNo()))
            .and(row.RECONCILE_AT.le(NOW))
            .forNoKeyUpdate()
            .skipLocked()
            .asTable("held");
    return Statement.ofRows(
        update(DISPATCH)
            .set(
                DISPATCH.RECONCILE_COUNT,
                least(DISPATCH.RECONCILE_COUNT, inline((short) 1000)).plus(inline((short) 1)))
            .set(DISPATCH.RECONCILE_AT, askedAgainAt())
            .from(held, CONTRACT, WORK, SCOPE)
            .where(DISPATCH.SCOPE_KEY.eq(column("held", DISPATCH.SCOPE_KEY)))
            .and(DISPATCH.WORK_ID.eq(column("held", DISPATCH.WORK_ID)))
            .and(CONTRACT.CONTRACT_KEY.eq(column("held", DISPATCH.CONTRACT_KEY)))
            .and(WORK.SCOPE_KEY.eq(column("held", DISPATCH.SCOPE_KEY)))
            .and(WORK.WORK_ID.eq(column("held", DISPATCH.WORK_ID)))
            .and(SCOPE.SCOPE_KEY.eq(column("held", DISPATCH.SCOPE_KEY)))
            .returning(
                SCOPE.SCOPE_ID,
                CONTRACT.NAME,
                CONTRACT.VERSION,
                CONTRACT.PAYLOAD_FORMAT,
                WORK.PAYLOAD,
                WORK.IDEMPOTENCY_KEY,
                WORK.HEADERS,
                DISPATCH.ATTEMPT,
                DISPATCH.REVISION));
  }

  /** The pause doubles like that of a retry, and is never shorter than one lease. */
  private static Field<Instant> askedAgainAt() {
    Field<Double> delay =
        Times.seconds(CONTRACT.RETRY_INITIAL)
            .times(
                SessionSettings.function(
                    "power",
                    SQLDataType.DOUBLE,
                    inline(2.0),
                    least(
                        DISPATCH.RECONCILE_COUNT.cast(SQLDataType.INTEGER),
                        inline(ENOUGH_DOUBLINGS))));
    Field<Double> seconds =
        greatest(
            Times.seconds(CONTRACT.LEASE_DURATION),
            least(Times.seconds(CONTRACT.RETRY_MAXIMUM), delay));
    return field("({0} + make_interval(secs => {1}))", SQLDataType.INSTANT, NOW, seconds);
  }
}
