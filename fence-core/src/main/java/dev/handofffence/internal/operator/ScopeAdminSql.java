package dev.handofffence.internal.operator;

import static dev.handofffence.generated.Tables.ALL_SCOPES;
import static dev.handofffence.generated.Tables.CONTRACT;
import static dev.handofffence.generated.Tables.DISPATCH;
import static dev.handofffence.generated.Tables.PERMIT;
import static dev.handofffence.generated.Tables.SCOPE;
import static dev.handofffence.internal.operator.OperatorSql.NOW;
import static dev.handofffence.internal.operator.OperatorSql.ROW_COUNT;
import static dev.handofffence.internal.operator.OperatorSql.ROW_LIMIT;
import static dev.handofffence.internal.operator.OperatorSql.SCOPE_ID;
import static dev.handofffence.internal.operator.OperatorSql.SCOPE_KEY;
import static dev.handofffence.internal.sql.Columns.column;
import static org.jooq.impl.DSL.condition;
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
import dev.handofffence.internal.sql.Row;
import dev.handofffence.internal.sql.Script;
import dev.handofffence.internal.sql.Statement;
import dev.handofffence.internal.store.StoreSql;
import dev.handofffence.operator.ScopeState;
import dev.handofffence.operator.ScopeView;
import java.time.Instant;
import java.util.Optional;
import org.jooq.CommonTableExpression;
import org.jooq.Condition;

/** Lists and disables scopes. */
final class ScopeAdminSql {

  /**
   * Reads one page of scopes in name order, starting after the name that is bound to {@code
   * SCOPE_ID}.
   */
  static final Statement LIST =
      Statement.ofRows(
          select(ALL_SCOPES.fields())
              .from(ALL_SCOPES)
              .where(ALL_SCOPES.SCOPE_ID.gt(SCOPE_ID))
              .orderBy(ALL_SCOPES.SCOPE_ID)
              .limit(ROW_LIMIT));

  /**
   * Acquires the scope's advisory lock exclusively, waiting up to {@link StoreSql#LOCK_TIMEOUT}.
   * Enqueues, handoffs and commands share that lock, so none of them is in progress once the lock
   * is acquired.
   *
   * <p>Also locks the scope row. PostgreSQL treats a row lock as a write. The commit therefore
   * waits for the synchronous standby even if the command is a repeat that changes nothing.
   */
  static final Script LOCK =
      Script.of(
          StoreSql.lockExclusively(SCOPE_KEY),
          Statement.of(selectOne().from(SCOPE).where(SCOPE.SCOPE_KEY.eq(SCOPE_KEY)).forKeyShare()));

  /**
   * Matches the scope's ready and leased jobs, except those whose effect is already confirmed. Such
   * jobs are about to succeed.
   */
  private static final Condition IS_SUSPENDABLE =
      DISPATCH
          .SCOPE_KEY
          .eq(SCOPE_KEY)
          .and(DISPATCH.STATE.ne(inline(DispatchState.suspended)))
          .andNot(condition(DISPATCH.CONFIRMED));

  /** Counts the jobs that {@link #SUSPEND_ALL} would change. */
  static final Statement COUNT_TO_SUSPEND =
      Statement.ofRows(select(ROW_COUNT).from(DISPATCH).where(IS_SUSPENDABLE));

  static final Statement SUSPEND_ALL = suspendAll();

  /**
   * Disables the scope and suspends its jobs. The statement that suspends them may have to wait for
   * a concurrent claim. That claim inserts a permit, which the waiting statement cannot see in its
   * snapshot. The permits are therefore settled in a later statement.
   */
  static final Script DISABLE = Script.of(disable(), SUSPEND_ALL, settlePermits());

  private ScopeAdminSql() {}

  private static Statement disable() {
    return Statement.of(
        update(SCOPE)
            .set(SCOPE.DISABLED_AT, NOW)
            .set(SCOPE.DISABLED_BY, CommandSql.ACTOR)
            .set(SCOPE.DISABLE_REASON, CommandSql.REASON)
            .where(SCOPE.SCOPE_KEY.eq(SCOPE_KEY)));
  }

  private static Statement suspendAll() {
    CommonTableExpression<?> suspended = suspend();
    CommonTableExpression<?> insertHistory =
        CommandSql.insertHistory(
            suspended,
            column(suspended, DISPATCH.DUE_AT),
            inline(SuspendReason.scope_disabled.getLiteral()));
    return Statement.ofRows(with(suspended, insertHistory).select(ROW_COUNT).from(suspended));
  }

  /**
   * Suspends the ready and leased jobs. A leased job becomes ambiguous if it may already have
   * called the provider.
   */
  private static CommonTableExpression<?> suspend() {
    Condition isLeased = DISPATCH.STATE.eq(inline(DispatchState.leased));
    Condition isAmbiguous =
        condition(DISPATCH.AMBIGUOUS)
            .or(isLeased.andNot(HandoffRecordSql.provesNoEffect(DISPATCH)));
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
                .where(IS_SUSPENDABLE)
                .and(CONTRACT.CONTRACT_KEY.eq(DISPATCH.CONTRACT_KEY))
                .returning(DISPATCH.WORK_ID, DISPATCH.LEASE_GENERATION, DISPATCH.DUE_AT));
  }

  /** Settles the permits of the attempts that were running when their jobs were suspended. */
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
            .where(DISPATCH.SCOPE_KEY.eq(SCOPE_KEY))
            .and(DISPATCH.STATE.eq(inline(DispatchState.suspended)))
            .and(PERMIT.SCOPE_KEY.eq(DISPATCH.SCOPE_KEY))
            .and(PERMIT.WORK_ID.eq(DISPATCH.WORK_ID))
            .and(PERMIT.LEASE_GENERATION.eq(DISPATCH.LEASE_GENERATION))
            .and(PERMIT.STATE.eq(inline(PermitState.admitted))));
  }

  static ScopeView view(Row row) {
    Optional<Instant> disabledAt = Optional.ofNullable(row.get(ALL_SCOPES.DISABLED_AT));
    return new ScopeView(
        row.get(ALL_SCOPES.SCOPE_ID),
        disabledAt.isPresent() ? ScopeState.DISABLED : ScopeState.ACTIVE,
        disabledAt.orElse(row.get(ALL_SCOPES.CREATED_AT)),
        Optional.ofNullable(row.get(ALL_SCOPES.DISABLED_BY)),
        Optional.ofNullable(row.get(ALL_SCOPES.DISABLE_REASON)));
  }
}
