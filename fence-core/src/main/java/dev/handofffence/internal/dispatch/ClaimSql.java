package dev.handofffence.internal.dispatch;

import static dev.handofffence.generated.Tables.CONTRACT;
import static dev.handofffence.generated.Tables.DISPATCH;
import static dev.handofffence.generated.Tables.PERMIT;
import static dev.handofffence.generated.Tables.SCOPE;
import static dev.handofffence.generated.Tables.WORK;
import static dev.handofffence.internal.sql.Columns.column;
import static dev.handofffence.internal.sql.Columns.cte;
import static org.jooq.impl.DSL.any;
import static org.jooq.impl.DSL.condition;
import static org.jooq.impl.DSL.field;
import static org.jooq.impl.DSL.inline;
import static org.jooq.impl.DSL.insertInto;
import static org.jooq.impl.DSL.lateral;
import static org.jooq.impl.DSL.least;
import static org.jooq.impl.DSL.name;
import static org.jooq.impl.DSL.param;
import static org.jooq.impl.DSL.select;
import static org.jooq.impl.DSL.update;
import static org.jooq.impl.DSL.with;

import dev.handofffence.generated.enums.DispatchState;
import dev.handofffence.generated.tables.Dispatch;
import dev.handofffence.internal.sql.GivenRows;
import dev.handofffence.internal.sql.SessionSettings;
import dev.handofffence.internal.sql.Statement;
import dev.handofffence.internal.sql.Times;
import dev.handofffence.internal.store.StoreSql;
import java.time.Instant;
import java.util.UUID;
import org.jooq.CommonTableExpression;
import org.jooq.Condition;
import org.jooq.Field;
import org.jooq.Param;
import org.jooq.Record1;
import org.jooq.Select;
import org.jooq.Table;
import org.jooq.impl.SQLDataType;

/**
 * Takes Work of some lanes: claim and permit in one statement.
 *
 * <p>It locks dispatch rows, passes over locked ones and waits for nothing, so it may judge the
 * time in the statement that locks. It writes by place, unlike all others: a row that changed in
 * the last moment stays ready and is taken next time.
 *
 * <p>A row whose last moment has passed is left to {@link LostLeases}.
 */
final class ClaimSql {

  private static final Param<Long[]> CONTRACTS = GivenRows.array("contracts", SQLDataType.BIGINT);
  private static final Param<Long[]> LANE_SCOPES =
      GivenRows.array("lane_scopes", SQLDataType.BIGINT);
  private static final Param<Short[]> RANKS = GivenRows.array("ranks", SQLDataType.SMALLINT);
  private static final Param<Double[]> REACHED = GivenRows.array("reached", SQLDataType.DOUBLE);
  private static final GivenRows LANES =
      GivenRows.of("lane", CONTRACTS, LANE_SCOPES, RANKS, REACHED);

  private static final Field<UUID> OWNER = param("owner", SQLDataType.UUID);
  private static final Field<Instant> NOW = SessionSettings.clock();

  /** Names of scopes that this process does not know yet. */
  static final Statement NAMES =
      Statement.ofRows(
          select(SCOPE.SCOPE_KEY, SCOPE.SCOPE_ID)
              .from(SCOPE)
              .where(SCOPE.SCOPE_KEY.eq(any(param("unnamed", SQLDataType.BIGINT.array())))));

  /** Its columns are read in this order by {@link Leases}. */
  static final Statement CLAIM = claim();

  private ClaimSql() {}

  private static Statement claim() {
    Table<?> work =
        select(WORK.PAYLOAD, WORK.FINGERPRINT, WORK.IDEMPOTENCY_KEY, WORK.HEADERS)
            .from(WORK)
            .where(WORK.SCOPE_KEY.eq(leased(DISPATCH.SCOPE_KEY)))
            .and(WORK.WORK_ID.eq(leased(DISPATCH.WORK_ID)))
            .offset(inline(0)) // keeps it a look-up by key for each row
            .asTable("accepted");
    return Statement.ofRows(
        with(lease(), grant())
            .select(
                leased(DISPATCH.SCOPE_KEY),
                leased(DISPATCH.WORK_ID),
                leased(DISPATCH.LEASE_GENERATION),
                leased(DISPATCH.ATTEMPT),
                leased(DISPATCH.CONTRACT_KEY),
                leased(DISPATCH.RANK),
                Times.seconds(leased(DISPATCH.DUE_AT)),
                Times.secondsBetween(leased(DISPATCH.LEASED_AT), leased(DISPATCH.LEASE_EXPIRES_AT)),
                column("accepted", WORK.PAYLOAD),
                column("accepted", WORK.FINGERPRINT),
                column("accepted", WORK.IDEMPOTENCY_KEY),
                column("accepted", WORK.HEADERS),
                Times.secondsBetween(leased(DISPATCH.DUE_AT), leased(DISPATCH.LEASED_AT)))
            .from(cte("leased"), lateral(work)));
  }

  private static CommonTableExpression<?> lease() {
    return name("leased")
        .as(
            update(DISPATCH)
                .set(DISPATCH.STATE, inline(DispatchState.leased))
                .set(DISPATCH.LEASE_OWNER, OWNER)
                .set(DISPATCH.LEASE_GENERATION, DISPATCH.LEASE_GENERATION.plus(inline(1)))
                .set(DISPATCH.ATTEMPT, DISPATCH.ATTEMPT.plus(inline(1)))
                .set(DISPATCH.REVISION, DISPATCH.REVISION.plus(inline(1)))
                .set(DISPATCH.LEASED_AT, NOW)
                .set(
                    DISPATCH.LEASE_EXPIRES_AT,
                    least(Times.plus(NOW, CONTRACT.LEASE_DURATION), DISPATCH.DEADLINE_AT))
                .from(CONTRACT)
                .where("{0}.ctid = any (array ({1}))", DISPATCH, found())
                .and(CONTRACT.CONTRACT_KEY.eq(DISPATCH.CONTRACT_KEY))
                // Once more: the server may stand still between the locks and the first claim.
                .and(mayBegin(DISPATCH))
                .returning(
                    DISPATCH.SCOPE_KEY,
                    DISPATCH.WORK_ID,
                    DISPATCH.LEASE_GENERATION,
                    DISPATCH.ATTEMPT,
                    DISPATCH.CONTRACT_KEY,
                    DISPATCH.RANK,
                    DISPATCH.EPOCH_NO,
                    DISPATCH.DUE_AT,
                    DISPATCH.LEASED_AT,
                    DISPATCH.LEASE_EXPIRES_AT,
                    DISPATCH.LEASE_OWNER));
  }

  /** The places of the first rows of each lane, locked. */
  private static Select<Record1<Object>> found() {
    Dispatch r = DISPATCH.as("r");
    Field<Object> at = field("{0}.ctid", SQLDataType.OTHER, r);
    Table<?> ofLane =
        select(at.as("at"))
            .from(r)
            .where(r.STATE.eq(inline(DispatchState.ready)))
            .and(r.EPOCH_NO.eq(StoreSql.epochNo()))
            .and(r.CONTRACT_KEY.eq(LANES.column(CONTRACTS)))
            .and(r.SCOPE_KEY.eq(LANES.column(LANE_SCOPES)))
            .and(r.RANK.eq(LANES.column(RANKS)))
            .and(r.DUE_AT.ge(Times.since1970(LANES.column(REACHED))))
            .and(r.DUE_AT.le(SessionSettings.function("now", SQLDataType.INSTANT)))
            .and(mayBegin(r))
            .orderBy(r.DUE_AT)
            .limit(param("most_of_a_lane", SQLDataType.INTEGER))
            .forUpdate()
            .skipLocked()
            .asTable("r");
    return select(field(name("r", "at"), SQLDataType.OTHER))
        .from(LANES.table(), lateral(ofLane))
        .limit(param("places", SQLDataType.INTEGER));
  }

  private static Condition mayBegin(Dispatch row) {
    return condition(
        "({0} <= {1}) is not true", least(row.DEADLINE_AT, row.START_DEADLINE_AT), NOW);
  }

  private static CommonTableExpression<?> grant() {
    return name("granted")
        .as(
            insertInto(
                    PERMIT,
                    PERMIT.GRANTED_AT,
                    PERMIT.SCOPE_KEY,
                    PERMIT.LEASE_GENERATION,
                    PERMIT.ATTEMPT,
                    PERMIT.EPOCH_NO,
                    PERMIT.WORK_ID,
                    PERMIT.LEASE_OWNER)
                .select(
                    select(
                            leased(DISPATCH.LEASED_AT),
                            leased(DISPATCH.SCOPE_KEY),
                            leased(DISPATCH.LEASE_GENERATION),
                            leased(DISPATCH.ATTEMPT),
                            leased(DISPATCH.EPOCH_NO),
                            leased(DISPATCH.WORK_ID),
                            leased(DISPATCH.LEASE_OWNER))
                        .from(cte("leased")))
                .returning(PERMIT.WORK_ID));
  }

  private static <T> Field<T> leased(Field<T> column) {
    return column("leased", column);
  }
}
