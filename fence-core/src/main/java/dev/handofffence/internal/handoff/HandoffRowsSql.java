package dev.handofffence.internal.handoff;

import static dev.handofffence.generated.Tables.DISPATCH;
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
import static org.jooq.impl.DSL.lateral;
import static org.jooq.impl.DSL.name;
import static org.jooq.impl.DSL.param;
import static org.jooq.impl.DSL.select;
import static org.jooq.impl.DSL.trueCondition;
import static org.jooq.impl.DSL.when;

import dev.handofffence.generated.enums.DispatchState;
import dev.handofffence.generated.enums.PermitState;
import dev.handofffence.internal.dispatch.Claim;
import dev.handofffence.internal.sql.Binds;
import dev.handofffence.internal.sql.Statement;
import java.util.UUID;
import org.jooq.Condition;
import org.jooq.Field;
import org.jooq.Param;
import org.jooq.Record;
import org.jooq.Table;
import org.jooq.impl.SQLDataType;

/**
 * The rows that a handoff rests on: locked by key, each only if all before it hold, each with the
 * weakest lock that keeps its facts true until the caller commits (protocol section 3).
 */
final class HandoffRowsSql {

  private static final String SCOPE_ROW = "s";
  private static final String WORK_ROW = "w";
  private static final String DISPATCH_ROW = "d";
  private static final String PERMIT_ROW = "p";

  private static final Param<Long> SCOPE_KEY = param("scope_key", SQLDataType.BIGINT);
  private static final Param<UUID> WORK_ID = param("work_id", SQLDataType.UUID);
  private static final Param<Integer> LEASE_GENERATION =
      param("lease_generation", SQLDataType.INTEGER);
  private static final Param<UUID> LEASE_OWNER = param("lease_owner", SQLDataType.UUID);

  static final Field<Object> SCOPE_LOCK = lockShared(SCOPE_KEY);

  static final Condition WORK_KEY = WORK.SCOPE_KEY.eq(SCOPE_KEY).and(WORK.WORK_ID.eq(WORK_ID));

  static final Condition DISPATCH_KEY =
      DISPATCH.SCOPE_KEY.eq(SCOPE_KEY).and(DISPATCH.WORK_ID.eq(WORK_ID));

  static final Condition PERMIT_KEY =
      PERMIT
          .SCOPE_KEY
          .eq(SCOPE_KEY)
          .and(PERMIT.WORK_ID.eq(WORK_ID))
          .and(PERMIT.LEASE_GENERATION.eq(LEASE_GENERATION));

  /** The transaction that locked the row last, which a lock leaves in {@code xmax}. */
  static final Field<Long> LAST_LOCKER =
      field(name("durable", "permit", "xmax"), SQLDataType.OTHER)
          .cast(SQLDataType.VARCHAR)
          .cast(SQLDataType.BIGINT)
          .as("last_locker");

  /** The marker has the number of the epoch by now. */
  private static final Field<Boolean> IS_OURS =
      field(
              DISPATCH
                  .STATE
                  .eq(inline(DispatchState.leased))
                  .and(DISPATCH.LEASE_GENERATION.eq(LEASE_GENERATION))
                  .and(DISPATCH.LEASE_OWNER.isNotDistinctFrom(LEASE_OWNER))
                  .and(DISPATCH.EPOCH_NO.cast(SQLDataType.VARCHAR).eq(marker())))
          .as("is_ours");

  private static final Field<Boolean> DISPATCH_IS_OURS = column(DISPATCH_ROW, IS_OURS);

  /** The first that applies; null when all facts hold. Computed when every lock is there. */
  static final Field<String> REFUSAL =
      when(column(SCOPE_ROW, SCOPE.DISABLED_AT).isNotNull(), refuse(RowRefusal.SCOPE_DISABLED))
          .when(column(WORK_ROW, WORK.WORK_ID).isNull(), refuse(RowRefusal.WORK_NOT_FOUND))
          .when(
              column(WORK_ROW, WORK.FINAL_STATE).isNotNull(),
              refuse(RowRefusal.WORK_FAILED_OR_CANCELED))
          .when(DISPATCH_IS_OURS.isNull(), refuse(RowRefusal.DISPATCH_ABSENT))
          .when(DISPATCH_IS_OURS.eq(inline(false)), refuse(RowRefusal.CLAIM_LOST))
          .when(column(PERMIT_ROW, PERMIT.STATE).isNull(), refuse(RowRefusal.PERMIT_ABSENT))
          .when(
              column(PERMIT_ROW, PERMIT.STATE).ne(inline(PermitState.admitted)),
              refuse(RowRefusal.PERMIT_SETTLED))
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
   * A step that locks gives the row as it is when the lock is there, also after a wait. The step
   * behind it looks for a key that is null where a fact does not hold: it finds no row, and waits
   * for none. Returns no row when the scope is absent, or the store is not the runtime's.
   */
  static final Statement LOCK =
      Statement.ofRows(
          select(REFUSAL)
              .from(
                  scope()
                      .leftJoin(lateral(work()))
                      .on(trueCondition())
                      .leftJoin(lateral(dispatch()))
                      .on(trueCondition())
                      .leftJoin(lateral(permit()))
                      .on(trueCondition())));

  private HandoffRowsSql() {}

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
        .asTable(SCOPE_ROW);
  }

  /** Not FOR UPDATE, so that foreign-key checks of the application do not wait for a handoff. */
  private static Table<? extends Record> work() {
    return select(WORK.WORK_ID, WORK.FINAL_STATE)
        .from(WORK)
        .where(WORK.SCOPE_KEY.eq(SCOPE_KEY))
        .and(WORK.WORK_ID.eq(when(column(SCOPE_ROW, SCOPE.DISABLED_AT).isNull(), WORK_ID)))
        .forNoKeyUpdate()
        .asTable(WORK_ROW);
  }

  /** FOR KEY SHARE, so that the worker goes on renewing the lease while the handoff is open. */
  private static Table<? extends Record> dispatch() {
    Field<UUID> key =
        when(column(WORK_ROW, WORK.FINAL_STATE).isNull(), column(WORK_ROW, WORK.WORK_ID));
    return select(
            IS_OURS, DISPATCH.CANCEL_REQUESTED_AT, DISPATCH.LEASE_EXPIRES_AT, DISPATCH.DEADLINE_AT)
        .from(DISPATCH)
        .where(DISPATCH.SCOPE_KEY.eq(SCOPE_KEY))
        .and(DISPATCH.WORK_ID.eq(key))
        .forKeyShare()
        .asTable(DISPATCH_ROW);
  }

  private static Table<? extends Record> permit() {
    return select(PERMIT.STATE)
        .from(PERMIT)
        .where(PERMIT.SCOPE_KEY.eq(SCOPE_KEY))
        .and(PERMIT.WORK_ID.eq(when(condition(DISPATCH_IS_OURS), WORK_ID)))
        .and(PERMIT.LEASE_GENERATION.eq(LEASE_GENERATION))
        .forNoKeyUpdate()
        .asTable(PERMIT_ROW);
  }

  /** Binds what finds the rows of a claim. */
  static Binds keys(Claim claim) {
    return new Binds()
        .set("scope_key", claim.scopeKey())
        .set("work_id", claim.workId())
        .set("lease_generation", claim.leaseGeneration());
  }

  /** Binds the keys and what the rows must say. */
  static Binds bind(Claim claim) {
    return keys(claim).set("lease_owner", claim.leaseOwner());
  }
}
