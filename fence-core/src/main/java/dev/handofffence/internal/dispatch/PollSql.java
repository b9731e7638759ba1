package dev.handofffence.internal.dispatch;

import static dev.handofffence.generated.Tables.DISPATCH_QUEUE;
import static org.jooq.impl.DSL.any;
import static org.jooq.impl.DSL.field;
import static org.jooq.impl.DSL.inline;
import static org.jooq.impl.DSL.lateral;
import static org.jooq.impl.DSL.name;
import static org.jooq.impl.DSL.param;
import static org.jooq.impl.DSL.row;
import static org.jooq.impl.DSL.select;
import static org.jooq.impl.DSL.table;
import static org.jooq.impl.DSL.when;
import static org.jooq.impl.DSL.withRecursive;

import dev.handofffence.generated.enums.DispatchState;
import dev.handofffence.generated.tables.DispatchQueue;
import dev.handofffence.internal.sql.SessionSettings;
import dev.handofffence.internal.sql.Statement;
import dev.handofffence.internal.sql.Times;
import dev.handofffence.internal.store.StoreSql;
import java.time.Instant;
import org.jooq.Condition;
import org.jooq.DataType;
import org.jooq.Field;
import org.jooq.Table;
import org.jooq.impl.SQLDataType;

/** Where there is something to do, in every scope. Locks nothing. */
final class PollSql {

  private static final DispatchQueue P = DISPATCH_QUEUE.as("p");
  private static final Field<Instant> NOW = SessionSettings.function("now", SQLDataType.INSTANT);

  static final Field<Long> CONTRACT_KEY = lane("contract_key", SQLDataType.BIGINT);
  static final Field<Long> SCOPE_KEY = lane("scope_key", SQLDataType.BIGINT);
  static final Field<Short> RANK = lane("rank", SQLDataType.SMALLINT);
  private static final Field<Instant> LAST_DUE = lane("last_due", SQLDataType.INSTANT);
  static final Field<Boolean> IS_OURS = lane("is_ours", SQLDataType.BOOLEAN);

  /** Seconds until the first Work of the lane is due; not above zero when one is. */
  static final Field<Double> DUE_IN = field(name("due_in"), SQLDataType.DOUBLE);

  private static final Field<Integer> NUMBER = lane("number", SQLDataType.INTEGER);

  /** The same plans at all times: the role that looks may read one table through one view. */
  static final Statement ENTER = Statement.of(select(StoreSql.plansByKeys()));

  /**
   * Returns the lanes with ready Work, and whether something is due.
   *
   * <p>It goes backwards, from the last Work of a lane to the last one of the lane before it: one
   * descent of the index for each lane, however much waits there. Forwards, each look would first
   * pass what was taken from the head of a lane and is not cleaned away yet. Of a contract that is
   * not ours one lane is returned, and the others are jumped over.
   */
  static final Statement LOOK = look();

  /** Returns leases that have ended, and Work whose last moment has passed before it was taken. */
  static final Statement OVERDUE = overdue();

  private PollSql() {}

  private static Statement look() {
    Table<?> next =
        select(P.CONTRACT_KEY, P.SCOPE_KEY, P.RANK, P.DUE_AT)
            .from(P)
            .where(isReady(P))
            .and(
                row(P.CONTRACT_KEY, P.SCOPE_KEY, P.RANK)
                    .lt(
                        row(
                            CONTRACT_KEY,
                            when(IS_OURS, SCOPE_KEY).otherwise(inline(Long.MIN_VALUE)),
                            RANK)))
            .orderBy(P.CONTRACT_KEY.desc(), P.SCOPE_KEY.desc(), P.RANK.desc(), P.DUE_AT.desc())
            .limit(inline(1))
            .asTable("next");
    Field<Long> contract = field(name("next", "contract_key"), SQLDataType.BIGINT);
    Field<Instant> first =
        field(
            select(P.DUE_AT)
                .from(P)
                .where(isReady(P))
                .and(P.CONTRACT_KEY.eq(CONTRACT_KEY))
                .and(P.SCOPE_KEY.eq(SCOPE_KEY))
                .and(P.RANK.eq(RANK))
                .orderBy(P.DUE_AT)
                .limit(inline(1)));
    return Statement.ofRows(
        withRecursive(
                name("lane")
                    .fields("contract_key", "scope_key", "rank", "last_due", "is_ours", "number")
                    .as(
                        select(
                                param("after_contract", SQLDataType.BIGINT),
                                param("after_scope", SQLDataType.BIGINT),
                                param("after_rank", SQLDataType.INTEGER).cast(SQLDataType.SMALLINT),
                                inline(null, SQLDataType.INSTANT),
                                inline(true),
                                inline(0))
                            .unionAll(
                                select(
                                        contract,
                                        field(name("next", "scope_key"), SQLDataType.BIGINT),
                                        field(name("next", "rank"), SQLDataType.SMALLINT),
                                        field(name("next", "due_at"), SQLDataType.INSTANT),
                                        field(
                                            contract.eq(
                                                any(param("ours", SQLDataType.BIGINT.array())))),
                                        NUMBER.plus(inline(1)))
                                    .from(table(name("lane")), lateral(next))
                                    .where(NUMBER.lt(param("most", SQLDataType.INTEGER))))))
            .select(
                CONTRACT_KEY,
                SCOPE_KEY,
                RANK,
                IS_OURS,
                Times.secondsBetween(NOW, when(LAST_DUE.gt(NOW), first).otherwise(NOW)).as(DUE_IN))
            .from(table(name("lane")))
            .where(NUMBER.gt(inline(0))));
  }

  /** Not by the clock, for whose time no index can be searched: it changes from row to row. */
  private static Statement overdue() {
    Condition isOfTheEpoch = P.EPOCH_NO.eq(StoreSql.epochNo());
    return Statement.ofRows(
        select(P.SCOPE_KEY, P.WORK_ID, P.LEASE_GENERATION)
            .from(P)
            .where(P.STATE.eq(inline(DispatchState.leased)))
            .and(isOfTheEpoch)
            .and(P.LEASE_EXPIRES_AT.le(NOW))
            .unionAll(
                select(P.SCOPE_KEY, P.WORK_ID, P.LEASE_GENERATION)
                    .from(P)
                    .where(P.STATE.eq(inline(DispatchState.ready)))
                    .and(isOfTheEpoch)
                    .and(P.EXPIRES_AT.le(NOW)))
            .limit(param("most", SQLDataType.INTEGER)));
  }

  private static Condition isReady(DispatchQueue place) {
    return place.STATE.eq(inline(DispatchState.ready)).and(place.EPOCH_NO.eq(StoreSql.epochNo()));
  }

  private static <T> Field<T> lane(String column, DataType<T> type) {
    return field(name("lane", column), type);
  }
}
