package dev.handofffence.internal.reconcile;

import static dev.handofffence.generated.Tables.ALL_PROVIDER_KEYS;
import static dev.handofffence.generated.Tables.CONTRACT;
import static dev.handofffence.generated.Tables.DISPATCH;
import static dev.handofffence.generated.Tables.FAILOVER;
import static dev.handofffence.generated.Tables.LIVE_WORKER;
import static dev.handofffence.generated.Tables.PERMIT;
import static dev.handofffence.generated.Tables.WORKER;
import static dev.handofffence.internal.sql.Columns.column;
import static dev.handofffence.internal.sql.Columns.named;
import static dev.handofffence.internal.sql.Conditions.findsRow;
import static dev.handofffence.internal.sql.Conditions.isTrue;
import static dev.handofffence.internal.store.ScopedSql.NOW;
import static dev.handofffence.internal.store.ScopedSql.SCOPE_KEY;
import static dev.handofffence.internal.store.ScopedSql.isBoundJob;
import static dev.handofffence.internal.store.ScopedSql.isSameJob;
import static org.jooq.impl.DSL.any;
import static org.jooq.impl.DSL.coalesce;
import static org.jooq.impl.DSL.condition;
import static org.jooq.impl.DSL.field;
import static org.jooq.impl.DSL.inline;
import static org.jooq.impl.DSL.lateral;
import static org.jooq.impl.DSL.max;
import static org.jooq.impl.DSL.param;
import static org.jooq.impl.DSL.select;
import static org.jooq.impl.DSL.selectOne;
import static org.jooq.impl.DSL.unnest;

import dev.handofffence.generated.Routines;
import dev.handofffence.generated.enums.DispatchState;
import dev.handofffence.generated.enums.FactKind;
import dev.handofffence.generated.tables.Worker;
import dev.handofffence.internal.lifecycle.Lookup;
import dev.handofffence.internal.sql.Row;
import dev.handofffence.internal.sql.Statement;
import dev.handofffence.internal.sql.Times;
import java.time.Duration;
import java.time.Instant;
import java.util.UUID;
import org.jooq.Condition;
import org.jooq.Field;
import org.jooq.Param;
import org.jooq.Record2;
import org.jooq.Select;
import org.jooq.Table;
import org.jooq.impl.SQLDataType;

/**
 * Reads what is known about the workers that may have run an attempt of a job or in a scope. {@link
 * Lookup.Sender#mayStillSend} decides whether one of them can still send.
 */
public final class SendersSql {

  private static final Worker SENDER = WORKER.as("sender");
  private static final Field<UUID> ID = named("sender_id", SQLDataType.UUID);
  private static final Field<Boolean> IS_CONNECTED = named("is_connected", SQLDataType.BOOLEAN);
  private static final Field<Boolean> IS_OVERDUE = named("is_overdue", SQLDataType.BOOLEAN);

  /** The worker's name, or else its ID. */
  public static final Field<String> NAME = named("sender_name", SQLDataType.CLOB);

  /**
   * When the last lease that the store has lost track of must have ended. Null if there is none.
   */
  public static final Field<Instant> LEASE_END = named("lease_end", SQLDataType.INSTANT);

  /**
   * Whether the job in {@code dispatch} is running. A copy of the database has no sessions of the
   * original's workers, so there it is enough for a lease to expire.
   */
  public static final Condition IS_RUNNING =
      DISPATCH
          .STATE
          .eq(inline(DispatchState.leased))
          .and(DISPATCH.LEASE_EXPIRES_AT.gt(NOW).or(isConnected(DISPATCH.LEASE_OWNER)));

  public static final Statement OF_SCOPE = ofScope();

  static final Param<UUID> PROVIDER_KEY = param("provider_key", SQLDataType.UUID);

  /** Finds the workers that may still be running an attempt of one job. */
  static final Statement OF_JOB = Statement.ofRows(ofJob(isBoundJob(PERMIT), PROVIDER_KEY));

  private SendersSql() {}

  public static Lookup.Sender sender(Row row) {
    return new Lookup.Sender(
        row.get(ID), row.get(IS_CONNECTED), row.get(SENDER.HEARTBEAT_AT), row.get(IS_OVERDUE));
  }

  /** A worker behind a pooler has no session of its own, so its heartbeat counts instead. */
  private static Condition isConnected(Field<UUID> worker) {
    Worker pooled = WORKER.as("pooled");
    Field<Boolean> isPooledAndLive =
        field(
            select(pooled.POOLED)
                .from(pooled)
                .join(LIVE_WORKER)
                .on(LIVE_WORKER.WORKER_ID.eq(pooled.WORKER_ID))
                .where(pooled.WORKER_ID.eq(worker)));
    return isTrue(condition(isPooledAndLive).or(Routines.hasSession(worker)));
  }

  /** Selects the rows for {@link #sender} of the job that has the given permits and key. */
  public static Select<?> ofJob(Condition isOwnPermit, Field<UUID> providerKey) {
    Table<?> senders =
        select(PERMIT.LEASE_OWNER.as(ID))
            .from(PERMIT)
            .where(isOwnPermit)
            .and(PERMIT.REPORT.eq(inline(FactKind.unanswered)))
            .union(
                select(WORKER.WORKER_ID)
                    .from(WORKER)
                    .where(WORKER.OVERDUE_JOBS.isNotNull())
                    .and(providerKey.eq(any(WORKER.OVERDUE_JOBS))))
            .offset(inline(0)) // reads the locks only for these workers
            .asTable("senders");
    Field<UUID> id = column(senders, ID);
    return select(id, field(isConnected(id)).as(IS_CONNECTED), SENDER.HEARTBEAT_AT)
        .select(field(isTrue(providerKey.eq(any(SENDER.OVERDUE_JOBS)))).as(IS_OVERDUE))
        .from(senders)
        .leftJoin(SENDER)
        .on(SENDER.WORKER_ID.eq(id))
        .orderBy(id);
  }

  private static Statement ofScope() {
    Table<?> leases =
        unansweredAttempts().unionAll(lostAttempts()).asTable("leases", ID.getName(), "ended_by");
    Field<Instant> endedBy = column(leases, named("ended_by", SQLDataType.INSTANT));
    Table<?> last =
        select(column(leases, ID), max(endedBy).as(LEASE_END))
            .from(leases)
            .groupBy(column(leases, ID))
            .asTable("last");
    Field<UUID> id = column(last, ID);
    return Statement.ofRows(
        select(id, column(last, LEASE_END), SENDER.HEARTBEAT_AT)
            .select(field(isConnected(id)).as(IS_CONNECTED))
            .select(field(listsOverdueJob()).as(IS_OVERDUE))
            .select(coalesce(SENDER.DISPLAY_NAME, id.cast(SQLDataType.CLOB)).as(NAME))
            .from(last)
            .leftJoin(SENDER)
            .on(SENDER.WORKER_ID.eq(id)));
  }

  private static Select<Record2<UUID, Instant>> unansweredAttempts() {
    Field<Duration> lease =
        field(
            select(CONTRACT.LEASE_DURATION)
                .from(CONTRACT)
                .where(CONTRACT.CONTRACT_KEY.eq(DISPATCH.CONTRACT_KEY)));
    Table<?> attempt =
        select(PERMIT.LEASE_OWNER, PERMIT.SETTLED_AT)
            .from(PERMIT)
            .where(isSameJob(PERMIT, DISPATCH))
            .and(PERMIT.REPORT.eq(inline(FactKind.unanswered)))
            .offset(inline(0)) // forces one index lookup per job
            .asTable("attempt");
    return select(
            column(attempt, PERMIT.LEASE_OWNER),
            Times.plus(column(attempt, PERMIT.SETTLED_AT), lease))
        .from(DISPATCH, lateral(attempt))
        .where(DISPATCH.SCOPE_KEY.eq(SCOPE_KEY))
        .and(DISPATCH.LEASE_GENERATION.gt(inline(0)));
  }

  /** Any worker may have had a lease that the last failover or restore lost. */
  private static Select<Record2<UUID, Instant>> lostAttempts() {
    Field<Instant> lastLoss =
        field(
            select(max(FAILOVER.DETECTED_AT))
                .from(FAILOVER)
                .where(FAILOVER.SENDS_INTACT.isFalse()));
    Field<Duration> longestLease = field(select(max(CONTRACT.LEASE_DURATION)).from(CONTRACT));
    return select(WORKER.WORKER_ID, Times.plus(lastLoss, longestLease)).from(WORKER);
  }

  /** A job that no other scope has may be one of this scope that a failover has lost. */
  private static Condition listsOverdueJob() {
    Table<?> overdue = unnest(SENDER.OVERDUE_JOBS).as("overdue", "provider_key");
    Field<UUID> key = column(overdue, ALL_PROVIDER_KEYS.PROVIDER_KEY);
    Condition isInAnotherScope =
        findsRow(
            selectOne()
                .from(ALL_PROVIDER_KEYS)
                .where(ALL_PROVIDER_KEYS.PROVIDER_KEY.eq(key))
                .and(ALL_PROVIDER_KEYS.SCOPE_KEY.ne(SCOPE_KEY)));
    return findsRow(selectOne().from(overdue).where(isInAnotherScope.not()));
  }
}
