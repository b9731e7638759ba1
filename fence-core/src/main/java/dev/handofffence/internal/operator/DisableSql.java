package dev.handofffence.internal.operator;

import static dev.handofffence.generated.Tables.CONTRACT;
import static dev.handofffence.generated.Tables.DISPATCH;
import static dev.handofffence.generated.Tables.PERMIT;
import static dev.handofffence.generated.Tables.SCOPE;
import static dev.handofffence.internal.sql.Columns.column;
import static dev.handofffence.internal.sql.Columns.cte;
import static org.jooq.impl.DSL.condition;
import static org.jooq.impl.DSL.count;
import static org.jooq.impl.DSL.field;
import static org.jooq.impl.DSL.inline;
import static org.jooq.impl.DSL.name;
import static org.jooq.impl.DSL.update;
import static org.jooq.impl.DSL.when;
import static org.jooq.impl.DSL.with;

import dev.handofffence.generated.enums.DispatchState;
import dev.handofffence.generated.enums.PermitState;
import dev.handofffence.generated.enums.ProviderSafety;
import dev.handofffence.generated.enums.SuspendReason;
import dev.handofffence.internal.sql.Script;
import dev.handofffence.internal.sql.SessionSettings;
import dev.handofffence.internal.sql.Statement;
import dev.handofffence.internal.store.StoreSql;
import java.time.Instant;
import org.jooq.CommonTableExpression;
import org.jooq.Condition;
import org.jooq.Field;

/**
 * Disables a scope under its exclusive lock. Acceptances, handoffs and decisions hold it shared, so
 * none of them is open; a worker that ends a claim just now is waited for.
 */
final class DisableSql {

  private static final Field<Instant> NOW = SessionSettings.clock();

  /** Waits for as long as {@link StoreSql#LOCK_TIMEOUT} says. */
  static final Script LOCK = Script.of(StoreSql.lockExclusively(CommandPreambleSql.SCOPE_KEY));

  static final Field<Integer> SUSPENDED = count().as("suspended");

  /**
   * Disables the scope and suspends all its Work that is not suspended. Returns the number. Permits
   * are settled by a statement of their own: it sees those of a take that the one before has waited
   * for.
   */
  static final Script DISABLE = Script.of(disable(), suspendAll(), settlePermits());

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
    CommonTableExpression<?> tell =
        CommandSql.tell(
            "suspended",
            column("suspended", DISPATCH.DUE_AT),
            inline(SuspendReason.scope_disabled.getLiteral()));
    return Statement.ofRows(with(suspend(), tell).select(SUSPENDED).from(cte("suspended")));
  }

  /** A leased Work may have been sent, or may be sent just now: it is in doubt. */
  private static CommonTableExpression<?> suspend() {
    Condition isInDoubt =
        condition(DISPATCH.AMBIGUOUS).or(DISPATCH.STATE.eq(inline(DispatchState.leased)));
    Condition mayBeAsked = CONTRACT.PROVIDER_SAFETY.ne(inline(ProviderSafety.manual_resolution));
    return name("suspended")
        .as(
            update(DISPATCH)
                .set(DISPATCH.STATE, inline(DispatchState.suspended))
                .set(DISPATCH.REASON, inline(SuspendReason.scope_disabled))
                .set(DISPATCH.AMBIGUOUS, field(isInDoubt))
                .set(
                    DISPATCH.RECONCILE_AT,
                    when(isInDoubt.and(mayBeAsked), ReconciliationSql.FIRST_ASKED_AT))
                .set(DISPATCH.DUE_AT, NOW)
                .set(DISPATCH.LEASE_OWNER, inline(null, DISPATCH.LEASE_OWNER))
                .set(DISPATCH.LEASED_AT, inline(null, DISPATCH.LEASED_AT))
                .set(DISPATCH.LEASE_EXPIRES_AT, inline(null, DISPATCH.LEASE_EXPIRES_AT))
                .set(DISPATCH.REVISION, DISPATCH.REVISION.plus(inline(1)))
                .from(CONTRACT)
                .where(DISPATCH.SCOPE_KEY.eq(CommandPreambleSql.SCOPE_KEY))
                .and(DISPATCH.STATE.ne(inline(DispatchState.suspended)))
                .and(CONTRACT.CONTRACT_KEY.eq(DISPATCH.CONTRACT_KEY))
                .returning(DISPATCH.WORK_ID, DISPATCH.LEASE_GENERATION, DISPATCH.DUE_AT));
  }

  private static Statement settlePermits() {
    return Statement.of(
        update(PERMIT)
            .set(PERMIT.STATE, inline(PermitState.unresolved))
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
