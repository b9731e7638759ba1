package dev.handofffence.internal.command;

import static dev.handofffence.generated.Tables.ALL_PROVIDER_KEYS;
import static dev.handofffence.generated.Tables.CONTRACT;
import static dev.handofffence.generated.Tables.DISPATCH;
import static dev.handofffence.generated.Tables.EPOCH;
import static dev.handofffence.generated.Tables.FAILOVER;
import static dev.handofffence.generated.Tables.LIVE_WORKER;
import static dev.handofffence.generated.Tables.PERMIT;
import static dev.handofffence.generated.Tables.WORKER;
import static dev.handofffence.internal.query.OperatorSql.NOW;
import static dev.handofffence.internal.query.OperatorSql.SCOPE_KEY;
import static dev.handofffence.internal.sql.Columns.column;
import static dev.handofffence.internal.sql.Conditions.isNotTrue;
import static dev.handofffence.internal.sql.Conditions.isTrue;
import static org.jooq.impl.DSL.condition;
import static org.jooq.impl.DSL.field;
import static org.jooq.impl.DSL.greatest;
import static org.jooq.impl.DSL.inline;
import static org.jooq.impl.DSL.max;
import static org.jooq.impl.DSL.select;
import static org.jooq.impl.DSL.selectOne;
import static org.jooq.impl.DSL.unnest;
import static org.jooq.impl.DSL.when;

import dev.handofffence.generated.Routines;
import dev.handofffence.generated.enums.DispatchState;
import dev.handofffence.generated.enums.FactKind;
import dev.handofffence.generated.tables.Worker;
import dev.handofffence.internal.sql.Statement;
import dev.handofffence.internal.sql.Times;
import java.time.Duration;
import java.time.Instant;
import java.util.UUID;
import org.jooq.Condition;
import org.jooq.Field;
import org.jooq.Record1;
import org.jooq.Select;
import org.jooq.Table;

/**
 * Finds the connected workers that may still send a request for a scope, or record its outcome. A
 * copy of the database never hears from them, so the scope must not move.
 *
 * <p>Once the store has lost track of an attempt, its worker notices within one lease duration. Its
 * heartbeats then list the job as overdue until the attempt ends. Only a later heartbeat without
 * the job therefore rules the worker out (protocol section 7).
 */
final class SendersSql {

  private static final Worker SENDER = WORKER.as("sender");

  /**
   * Whether the job in {@code dispatch} is running, or may be. A copy of the database has no
   * sessions of the original's workers, so there it is enough for a lease to expire.
   */
  static final Condition IS_RUNNING =
      DISPATCH
          .STATE
          .eq(inline(DispatchState.leased))
          .and(DISPATCH.LEASE_EXPIRES_AT.gt(NOW).or(isConnected(DISPATCH.LEASE_OWNER)))
          .or(DISPATCH.LEASE_GENERATION.gt(inline(0)).and(hasSilentSender()));

  /** Selects the workers that run an attempt without a lease, or may run one that was lost. */
  static final Statement WITHOUT_LEASE =
      Statement.ofRows(
          select(SENDER.DISPLAY_NAME)
              .from(SENDER)
              .where(andIsConnected(listsOverdueJob().or(mayRunLostAttempt()), SENDER.WORKER_ID))
              .orderBy(SENDER.DISPLAY_NAME));

  private SendersSql() {}

  private static Condition hasSilentSender() {
    Field<Duration> lease =
        field(
            select(CONTRACT.LEASE_DURATION)
                .from(CONTRACT)
                .where(CONTRACT.CONTRACT_KEY.eq(DISPATCH.CONTRACT_KEY)));
    Field<Instant> heartbeat =
        field(
            select(WORKER.HEARTBEAT_AT)
                .from(WORKER)
                .where(WORKER.WORKER_ID.eq(PERMIT.LEASE_OWNER)));
    Condition isSilent =
        PERMIT
            .REPORT
            .eq(inline(FactKind.unanswered))
            .and(isNotTrue(heartbeat.gt(Times.plus(PERMIT.SETTLED_AT, lease))));
    return findsRow(
        selectOne()
            .from(PERMIT)
            .where(PERMIT.SCOPE_KEY.eq(DISPATCH.SCOPE_KEY))
            .and(PERMIT.WORK_ID.eq(DISPATCH.WORK_ID))
            .and(andIsConnected(isSilent, PERMIT.LEASE_OWNER))
            .limit(inline(1)));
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
                .and(ALL_PROVIDER_KEYS.SCOPE_KEY.ne(SCOPE_KEY))
                .limit(inline(1)));
    return findsRow(selectOne().from(overdue).where(isInAnotherScope.not()).limit(inline(1)));
  }

  private static Condition mayRunLostAttempt() {
    Field<Instant> lastLoss =
        greatest(
            field(
                select(max(FAILOVER.DETECTED_AT))
                    .from(FAILOVER)
                    .where(FAILOVER.SENDS_INTACT.isFalse())),
            field(select(max(EPOCH.ACTIVATED_AT)).from(EPOCH).where(EPOCH.EPOCH_NO.gt(inline(1)))));
    Field<Duration> longestLease = field(select(max(CONTRACT.LEASE_DURATION)).from(CONTRACT));
    return SENDER.HEARTBEAT_AT.le(Times.plus(lastLoss, longestLease));
  }

  /** Tests the condition first, because finding a worker's session reads all locks. */
  private static Condition andIsConnected(Condition condition, Field<UUID> worker) {
    return condition(when(condition, field(isConnected(worker))).otherwise(inline(false)));
  }

  /** A worker behind a pooler has no session of its own, so its heartbeat counts instead. */
  private static Condition isConnected(Field<UUID> worker) {
    Field<Boolean> isPooledAndLive =
        field(
            select(WORKER.POOLED)
                .from(WORKER)
                .join(LIVE_WORKER)
                .on(LIVE_WORKER.WORKER_ID.eq(WORKER.WORKER_ID))
                .where(WORKER.WORKER_ID.eq(worker)));
    return isTrue(condition(isPooledAndLive)).or(Routines.hasSession(worker));
  }

  /** Unlike {@code EXISTS}, a scalar subquery is never planned as a join that scans its table. */
  private static Condition findsRow(Select<Record1<Integer>> query) {
    return field(query).isNotNull();
  }
}
