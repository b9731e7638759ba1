package dev.handofffence.internal.operator;

import static dev.handofffence.generated.Tables.CONTRACT;
import static dev.handofffence.generated.Tables.DISPATCH;
import static dev.handofffence.generated.Tables.PERMIT;
import static dev.handofffence.generated.Tables.SCOPE;
import static dev.handofffence.internal.sql.Columns.column;
import static org.jooq.impl.DSL.condition;
import static org.jooq.impl.DSL.count;
import static org.jooq.impl.DSL.field;
import static org.jooq.impl.DSL.inline;
import static org.jooq.impl.DSL.name;
import static org.jooq.impl.DSL.select;
import static org.jooq.impl.DSL.selectOne;
import static org.jooq.impl.DSL.update;
import static org.jooq.impl.DSL.when;
import static org.jooq.impl.DSL.with;

import dev.handofffence.generated.enums.DispatchState;
import dev.handofffence.generated.enums.PermitState;
import dev.handofffence.generated.enums.ProviderSafety;
import dev.handofffence.generated.enums.SuspendReason;
import dev.handofffence.internal.dispatch.HandoffRecordSql;
import dev.handofffence.internal.sql.Script;
import dev.handofffence.internal.sql.SessionSettings;
import dev.handofffence.internal.sql.Statement;
import dev.handofffence.internal.store.StoreSql;
import java.time.Instant;
import org.jooq.CommonTableExpression;
import org.jooq.Condition;
import org.jooq.Field;

/**
 * Disables a scope under its exclusive advisory lock. Enqueues, handoffs and commands hold that
 * lock in shared mode, so none can be in progress.
 */
final class DisableSql {

  private static final Field<Instant> NOW = SessionSettings.clock();

  /**
   * Waits up to {@link StoreSql#LOCK_TIMEOUT}. The row lock makes a repeated command wait for the
   * synchronous standby.
   */
  static final Script LOCK =
      Script.of(
          StoreSql.lockExclusively(CommandPreambleSql.SCOPE_KEY),
          Statement.of(
              selectOne()
                  .from(SCOPE)
                  .where(SCOPE.SCOPE_KEY.eq(CommandPreambleSql.SCOPE_KEY))
                  .forKeyShare()));

  static final Field<Integer> SUSPENDED = count().as("suspended");

  /** Counts the jobs that {@link #SUSPEND_ALL} would change. */
  static final Statement COUNT =
      Statement.ofRows(
          select(SUSPENDED)
              .from(DISPATCH)
              .where(DISPATCH.SCOPE_KEY.eq(CommandPreambleSql.SCOPE_KEY))
              .and(DISPATCH.STATE.ne(inline(DispatchState.suspended))));

  static final Statement SUSPEND_ALL = suspendAll();

  /**
   * Disables the scope and suspends its jobs. Permits are settled in a separate statement, whose
   * snapshot includes any claim that the previous statement waited for.
   */
  static final Script DISABLE = Script.of(disable(), SUSPEND_ALL, settlePermits());

  private DisableSql() {}

  private static Statement disable() {
    return Statement.of(
        update(SCOPE)
            .set(SCOPE.DISABLED_AT, NOW)
            .set(SCOPE.DISABLED_BY, CommandSql.ACTOR)
            .set(SCOPE.DISABLE_REASON, CommandSql.REASON)
            .where(SCOPE.SCOPE_KEY.eq(CommandPreambleSql.SCOPE_KEY)));
  }

  private static Statement suspendAll() {
    CommonTableExpression<?> suspended = suspend();
    CommonTableExpression<?> insertHistory =
        CommandSql.insertHistory(
            suspended,
            column(suspended, DISPATCH.DUE_AT),
            inline(SuspendReason.scope_disabled.getLiteral()));
    return Statement.ofRows(with(suspended, insertHistory).select(SUSPENDED).from(suspended));
  }

  /** A leased job becomes ambiguous if it may already have called the provider. */
  private static CommonTableExpression<?> suspend() {
    Condition isAmbiguous =
        condition(DISPATCH.AMBIGUOUS)
            .or(
                DISPATCH
                    .STATE
                    .eq(inline(DispatchState.leased))
                    .andNot(HandoffRecordSql.provesNoEffect(DISPATCH)));
    Condition isReconcilable =
        CONTRACT.PROVIDER_SAFETY.ne(inline(ProviderSafety.manual_resolution));
    return name("suspended")
        .as(
            update(DISPATCH)
                .set(DISPATCH.STATE, inline(DispatchState.suspended))
                .set(DISPATCH.REASON, inline(SuspendReason.scope_disabled))
                .set(DISPATCH.AMBIGUOUS, field(isAmbiguous))
                .set(
                    DISPATCH.RECONCILE_AT,
                    when(isAmbiguous.and(isReconcilable), ReconciliationSql.FIRST_RECONCILE_AT))
                .set(DISPATCH.DUE_AT, NOW)
                .set(DISPATCH.LEASE_OWNER, inline(null, DISPATCH.LEASE_OWNER))
                .set(DISPATCH.LEASED_AT, inline(null, DISPATCH.LEASED_AT))
                .set(DISPATCH.LEASE_EXPIRES_AT, inline(null, DISPATCH.LEASE_EXPIRES_AT))
                .set(DISPATCH.REVISION, DISPATCH.REVISION.plus(inline(1)))
                .from(CONTRACT)
                .where(DISPATCH.SCOPE_KEY.eq(CommandPreambleSql.SCOPE_KEY))
                .and(DISPATCH.STATE.ne(inline(DispatchState.suspended)))
                .andNot(condition(DISPATCH.CONFIRMED)) // succeeds when its lease ends
                .and(CONTRACT.CONTRACT_KEY.eq(DISPATCH.CONTRACT_KEY))
                .returning(DISPATCH.WORK_ID, DISPATCH.LEASE_GENERATION, DISPATCH.DUE_AT));
  }

  private static Statement settlePermits() {
    return Statement.of(
        update(PERMIT)
            .set(
                PERMIT.STATE,
                when(condition(DISPATCH.AMBIGUOUS), inline(PermitState.unresolved))
                    .otherwise(inline(PermitState.no_effect)))
            .set(PERMIT.SETTLED_AT, DISPATCH.DUE_AT)
            .set(PERMIT.CODE, CommandSql.KIND)
            .from(DISPATCH)
            .where(DISPATCH.SCOPE_KEY.eq(CommandPreambleSql.SCOPE_KEY))
            .and(DISPATCH.STATE.eq(inline(DispatchState.suspended)))
            .and(PERMIT.SCOPE_KEY.eq(DISPATCH.SCOPE_KEY))
            .and(PERMIT.WORK_ID.eq(DISPATCH.WORK_ID))
            .and(PERMIT.LEASE_GENERATION.eq(DISPATCH.LEASE_GENERATION))
            .and(PERMIT.STATE.eq(inline(PermitState.admitted))));
  }
}
