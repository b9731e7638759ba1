package dev.handofffence.internal.dispatch;

import static dev.handofffence.generated.Tables.CONTRACT;
import static dev.handofffence.generated.Tables.DISPATCH;
import static dev.handofffence.internal.sql.Columns.column;
import static dev.handofffence.internal.sql.Columns.isScope;
import static org.jooq.impl.DSL.condition;
import static org.jooq.impl.DSL.field;
import static org.jooq.impl.DSL.inline;
import static org.jooq.impl.DSL.lateral;
import static org.jooq.impl.DSL.least;
import static org.jooq.impl.DSL.param;
import static org.jooq.impl.DSL.select;
import static org.jooq.impl.DSL.update;

import dev.handofffence.generated.enums.DispatchState;
import dev.handofffence.generated.tables.Dispatch;
import dev.handofffence.internal.sql.GivenRows;
import dev.handofffence.internal.sql.SessionSettings;
import dev.handofffence.internal.sql.Statement;
import dev.handofffence.internal.sql.Times;
import dev.handofffence.internal.store.StoreSql;
import java.time.Instant;
import java.util.UUID;
import org.jooq.Condition;
import org.jooq.Field;
import org.jooq.Param;
import org.jooq.Table;
import org.jooq.impl.SQLDataType;

/**
 * Renews leases. Locks dispatch rows {@code FOR NO KEY UPDATE}, which passes an open handoff, and
 * changes no index.
 */
final class RenewSql {

  private static final Param<Long[]> SCOPE_KEYS = GivenRows.array("scope_keys", SQLDataType.BIGINT);
  private static final Param<UUID[]> WORK_IDS = GivenRows.array("work_ids", SQLDataType.UUID);
  private static final Param<Integer[]> GENERATIONS =
      GivenRows.array("generations", SQLDataType.INTEGER);
  private static final GivenRows GIVEN = GivenRows.of("given", SCOPE_KEYS, WORK_IDS, GENERATIONS);

  private static final Dispatch ROW = DISPATCH.as("r");
  private static final Field<Instant> NOW = SessionSettings.clock();

  /** Renews what has less than two thirds of its duration left; a lease that has ended stays so. */
  static final Statement RENEW = renew();

  /** Tells how all of them stand, renewed or not: number, seconds that are left, cancellation. */
  static final Statement READ = read();

  private RenewSql() {}

  private static Statement renew() {
    Condition isDueForRenewal =
        ROW.LEASE_EXPIRES_AT.lt(
            field(
                "({0} + {1} * 2 / 3)",
                SQLDataType.INSTANT,
                NOW,
                field(
                    select(CONTRACT.LEASE_DURATION)
                        .from(CONTRACT)
                        .where(CONTRACT.CONTRACT_KEY.eq(ROW.CONTRACT_KEY)))));
    Table<?> row =
        select(ROW.SCOPE_KEY, ROW.WORK_ID)
            .from(ROW)
            .where(isHeld())
            .and(isDueForRenewal)
            .forNoKeyUpdate()
            .skipLocked()
            .asTable("r");
    Table<?> held =
        select(column("r", DISPATCH.SCOPE_KEY), column("r", DISPATCH.WORK_ID))
            .from(GIVEN.table(), lateral(row))
            .asTable("held");
    return Statement.of(
        update(DISPATCH)
            .set(
                DISPATCH.LEASE_EXPIRES_AT,
                least(
                    Times.plus(NOW, CONTRACT.LEASE_DURATION),
                    Times.plus(DISPATCH.LEASED_AT, CONTRACT.ATTEMPT_TIMEOUT),
                    DISPATCH.DEADLINE_AT))
            .from(held, CONTRACT)
            .where(isScope(DISPATCH.SCOPE_KEY, column("held", DISPATCH.SCOPE_KEY)))
            .and(DISPATCH.WORK_ID.eq(column("held", DISPATCH.WORK_ID)))
            .and(CONTRACT.CONTRACT_KEY.eq(DISPATCH.CONTRACT_KEY)));
  }

  private static Statement read() {
    Table<?> row =
        select(ROW.LEASE_EXPIRES_AT, ROW.CANCEL_REQUESTED_AT)
            .from(ROW)
            .where(isHeld())
            .offset(inline(0)) // keeps it a look-up by key for each row
            .asTable("r");
    return Statement.ofRows(
        select(
                GIVEN.number(),
                Times.secondsBetween(NOW, column("r", DISPATCH.LEASE_EXPIRES_AT)),
                field(column("r", DISPATCH.CANCEL_REQUESTED_AT).isNotNull()))
            .from(GIVEN.table(), lateral(row)));
  }

  private static Condition isHeld() {
    return ROW.SCOPE_KEY
        .eq(GIVEN.column(SCOPE_KEYS))
        .and(ROW.WORK_ID.eq(GIVEN.column(WORK_IDS)))
        .and(ROW.LEASE_GENERATION.eq(GIVEN.column(GENERATIONS)))
        .and(ROW.EPOCH_NO.eq(StoreSql.epochNo()))
        // Keeps the server from looking among all leases: it finds the row by its key.
        .and(
            condition(
                "({0}) is true",
                ROW.STATE
                    .eq(inline(DispatchState.leased))
                    .and(ROW.LEASE_OWNER.eq(param("owner", SQLDataType.UUID)))
                    .and(ROW.LEASE_EXPIRES_AT.gt(NOW))));
  }
}
