package dev.handofffence.internal.handoff;

import static dev.handofffence.generated.Tables.CONTRACT;
import static dev.handofffence.generated.Tables.DISPATCH;
import static dev.handofffence.generated.Tables.HANDOFF;
import static dev.handofffence.generated.Tables.PERMIT;
import static dev.handofffence.generated.Tables.SCOPE;
import static dev.handofffence.generated.Tables.WORK;
import static dev.handofffence.internal.sql.Columns.column;
import static dev.handofffence.internal.sql.SessionSettings.clock;
import static dev.handofffence.internal.sql.SessionSettings.lockShared;
import static dev.handofffence.internal.sql.SessionSettings.setting;
import static org.jooq.impl.DSL.condition;
import static org.jooq.impl.DSL.field;
import static org.jooq.impl.DSL.inline;
import static org.jooq.impl.DSL.insertInto;
import static org.jooq.impl.DSL.lateral;
import static org.jooq.impl.DSL.name;
import static org.jooq.impl.DSL.param;
import static org.jooq.impl.DSL.select;
import static org.jooq.impl.DSL.trueCondition;
import static org.jooq.impl.DSL.when;

import dev.handofffence.generated.enums.DispatchState;
import dev.handofffence.generated.enums.PermitState;
import dev.handofffence.generated.enums.ProviderSafety;
import dev.handofffence.internal.dispatch.Claim;
import dev.handofffence.internal.dispatch.HandoffRecordSql;
import dev.handofffence.internal.sql.Binds;
import java.util.UUID;
import org.jooq.CommonTableExpression;
import org.jooq.Condition;
import org.jooq.Field;
import org.jooq.Param;
import org.jooq.Record;
import org.jooq.Table;
import org.jooq.impl.DSL;
import org.jooq.impl.SQLDataType;

/**
 * The fence's lock query. Each row is locked only if the earlier checks passed, in the weakest mode
 * that keeps its check valid until the caller commits (protocol section 3).
 */
final class HandoffRowsSql {

  private static final Param<Long> SCOPE_KEY = param("scope_key", SQLDataType.BIGINT);
  private static final Param<UUID> WORK_ID = param("work_id", SQLDataType.UUID);
  private static final Param<Integer> LEASE_GENERATION =
      param("lease_generation", SQLDataType.INTEGER);
  private static final Param<UUID> LEASE_OWNER = param("lease_owner", SQLDataType.UUID);

  static final Field<Object> SCOPE_LOCK = lockShared(SCOPE_KEY);

  static final Condition WORK_KEY = WORK.SCOPE_KEY.eq(SCOPE_KEY).and(WORK.WORK_ID.eq(WORK_ID));

  static final Condition DISPATCH_KEY =
      DISPATCH.SCOPE_KEY.eq(SCOPE_KEY).and(DISPATCH.WORK_ID.eq(WORK_ID));

  /** Whether neither the lease nor the deadline has expired. */
  static final Field<Boolean> HAS_TIME_LEFT =
      DSL.function(name("durable", "has_time_left"), SQLDataType.BOOLEAN, SCOPE_KEY, WORK_ID);

  static final Condition PERMIT_KEY =
      PERMIT
          .SCOPE_KEY
          .eq(SCOPE_KEY)
          .and(PERMIT.WORK_ID.eq(WORK_ID))
          .and(PERMIT.LEASE_GENERATION.eq(LEASE_GENERATION));

  static final Param<Long> HANDOFF_ID = param("handoff_id", SQLDataType.BIGINT);

  static final Condition HANDOFF_KEY =
      HandoffRecordSql.belongsTo(SCOPE_KEY, WORK_ID, LEASE_GENERATION);

  /** Inserts the handoff record. It is rolled back unless the handoff is prepared. */
  static final CommonTableExpression<?> RECORD =
      name("recorded")
          .as(
              insertInto(
                      HANDOFF,
                      HANDOFF.SCOPE_KEY,
                      HANDOFF.WORK_ID,
                      HANDOFF.LEASE_GENERATION,
                      HANDOFF.HANDOFF_ID)
                  .select(select(SCOPE_KEY, WORK_ID, LEASE_GENERATION, HANDOFF_ID))
                  .returning(inline(1)));

  /** The previous statement stored the epoch number in the marker setting. */
  private static final Field<Boolean> MATCHES_CLAIM =
      field(
              DISPATCH
                  .STATE
                  .eq(inline(DispatchState.leased))
                  .and(DISPATCH.LEASE_GENERATION.eq(LEASE_GENERATION))
                  .and(DISPATCH.LEASE_OWNER.isNotDistinctFrom(LEASE_OWNER))
                  .and(DISPATCH.EPOCH_NO.cast(SQLDataType.VARCHAR).eq(marker())))
          .as("is_ours");

  private static final Field<Boolean> WAS_ACCEPTED = field(wasAccepted()).as("was_accepted");

  private static final Table<?> SCOPE_ROW = scope();
  private static final Table<?> WORK_ROW = work();
  private static final Table<?> DISPATCH_ROW = dispatch();
  private static final Field<Boolean> CLAIM_MATCHES = column(DISPATCH_ROW, MATCHES_CLAIM);
  private static final Table<?> PERMIT_ROW = permit();

  /** The first refusal that applies, or null. Evaluated after all locks are acquired. */
  static final Field<String> REFUSAL =
      when(column(SCOPE_ROW, SCOPE.DISABLED_AT).isNotNull(), refuse(RowRefusal.SCOPE_DISABLED))
          .when(column(WORK_ROW, WORK.WORK_ID).isNull(), refuse(RowRefusal.WORK_NOT_FOUND))
          .when(
              column(WORK_ROW, WORK.FINAL_STATE).isNotNull(),
              refuse(RowRefusal.WORK_FAILED_OR_CANCELED))
          .when(CLAIM_MATCHES.isNull(), refuse(RowRefusal.DISPATCH_ABSENT))
          .when(CLAIM_MATCHES.eq(inline(false)), refuse(RowRefusal.CLAIM_LOST))
          .when(column(PERMIT_ROW, PERMIT.STATE).isNull(), refuse(RowRefusal.PERMIT_ABSENT))
          .when(
              column(PERMIT_ROW, PERMIT.STATE).ne(inline(PermitState.admitted)),
              refuse(RowRefusal.PERMIT_SETTLED))
          .when(condition(column(DISPATCH_ROW, WAS_ACCEPTED)), refuse(RowRefusal.EFFECT_CONFIRMED))
          .when(
              column(DISPATCH_ROW, DISPATCH.CANCEL_REQUESTED_AT).isNotNull(),
              refuse(RowRefusal.CANCELLATION_REQUESTED))
          .when(
              column(DISPATCH_ROW, DISPATCH.LEASE_EXPIRES_AT).le(clock()),
              refuse(RowRefusal.LEASE_EXPIRED))
          .when(
              column(DISPATCH_ROW, DISPATCH.DEADLINE_AT).le(clock()),
              refuse(RowRefusal.DEADLINE_PASSED))
          .as("refusal");

  /**
   * Each locking subquery returns the latest row version, even after a wait. If a check fails, the
   * next subquery gets a null key and does not wait. Returns no row if the scope is missing or the
   * store does not match.
   */
  static final Table<?> LOCKED_ROWS =
      SCOPE_ROW
          .leftJoin(lateral(WORK_ROW))
          .on(trueCondition())
          .leftJoin(lateral(DISPATCH_ROW))
          .on(trueCondition())
          .leftJoin(lateral(PERMIT_ROW))
          .on(trueCondition());

  private HandoffRowsSql() {}

  /**
   * Whether evidence shows a success, or a pending operation that the provider would not
   * deduplicate. A job that is unsafe to repeat is never ambiguous when it is claimed.
   */
  private static Condition wasAccepted() {
    Condition isUnsafeToRepeat =
        field(
                select(CONTRACT.PROVIDER_SAFETY)
                    .from(CONTRACT)
                    .where(CONTRACT.CONTRACT_KEY.eq(DISPATCH.CONTRACT_KEY)))
            .in(
                inline(ProviderSafety.reconcile_before_retry),
                inline(ProviderSafety.manual_resolution));
    return condition(DISPATCH.CONFIRMED)
        .or(condition(DISPATCH.HAS_OUTCOME).and(DISPATCH.AMBIGUOUS).and(isUnsafeToRepeat));
  }

  private static Field<String> marker() {
    return setting(HandoffSessionSql.MARKER_SETTING);
  }

  private static Field<String> refuse(RowRefusal refusal) {
    return inline(refusal.name());
  }

  private static Table<? extends Record> scope() {
    return select(SCOPE.DISABLED_AT)
        .from(SCOPE)
        .where(SCOPE.SCOPE_KEY.eq(SCOPE_KEY))
        .and(marker().ne(inline("")))
        .asTable("s");
  }

  /** FOR UPDATE would block the application's foreign key checks. */
  private static Table<? extends Record> work() {
    return select(WORK.WORK_ID, WORK.FINAL_STATE)
        .from(WORK)
        .where(WORK.SCOPE_KEY.eq(SCOPE_KEY))
        .and(WORK.WORK_ID.eq(when(column(SCOPE_ROW, SCOPE.DISABLED_AT).isNull(), WORK_ID)))
        .forNoKeyUpdate()
        .asTable("w");
  }

  /** FOR KEY SHARE lets the worker renew the lease during the handoff. */
  private static Table<? extends Record> dispatch() {
    Field<UUID> key =
        when(column(WORK_ROW, WORK.FINAL_STATE).isNull(), column(WORK_ROW, WORK.WORK_ID));
    return select(
            MATCHES_CLAIM,
            WAS_ACCEPTED,
            DISPATCH.CANCEL_REQUESTED_AT,
            DISPATCH.LEASE_EXPIRES_AT,
            DISPATCH.DEADLINE_AT)
        .from(DISPATCH)
        .where(DISPATCH.SCOPE_KEY.eq(SCOPE_KEY))
        .and(DISPATCH.WORK_ID.eq(key))
        .forKeyShare()
        .asTable("d");
  }

  private static Table<? extends Record> permit() {
    return select(PERMIT.STATE)
        .from(PERMIT)
        .where(PERMIT.SCOPE_KEY.eq(SCOPE_KEY))
        .and(PERMIT.WORK_ID.eq(when(condition(CLAIM_MATCHES), WORK_ID)))
        .and(PERMIT.LEASE_GENERATION.eq(LEASE_GENERATION))
        .forNoKeyUpdate()
        .asTable("p");
  }

  static Binds keys(Claim claim) {
    return new Binds()
        .set(SCOPE_KEY, claim.scopeKey())
        .set(WORK_ID, claim.workId())
        .set(LEASE_GENERATION, claim.leaseGeneration());
  }

  static Binds bind(Claim claim) {
    return keys(claim).set(LEASE_OWNER, claim.leaseOwner());
  }
}
