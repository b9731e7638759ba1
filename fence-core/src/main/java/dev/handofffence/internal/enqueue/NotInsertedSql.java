package dev.handofffence.internal.enqueue;

import static dev.handofffence.generated.Tables.PERMIT;
import static dev.handofffence.generated.Tables.SCOPE;
import static dev.handofffence.generated.Tables.UNFINISHED_WORK;
import static dev.handofffence.generated.Tables.WORK;
import static dev.handofffence.internal.sql.Columns.column;
import static dev.handofffence.internal.sql.Columns.sameColumn;
import static org.jooq.impl.DSL.coalesce;
import static org.jooq.impl.DSL.condition;
import static org.jooq.impl.DSL.field;
import static org.jooq.impl.DSL.inline;
import static org.jooq.impl.DSL.lateral;
import static org.jooq.impl.DSL.noCondition;
import static org.jooq.impl.DSL.select;

import dev.handofffence.generated.enums.Effect;
import dev.handofffence.generated.enums.PermitState;
import dev.handofffence.internal.sql.ArrayColumn;
import dev.handofffence.internal.sql.Statement;
import dev.handofffence.internal.store.FindJobSql;
import java.util.UUID;
import org.jooq.Condition;
import org.jooq.Field;
import org.jooq.Table;
import org.jooq.impl.SQLDataType;

/** Finds out why requests were not inserted as jobs. {@link #QUERY} returns one row per request. */
final class NotInsertedSql {

  /**
   * The job with the request's scope, contract name and key.
   *
   * <p>That job can be visible before it is replicated. The caller must not rely on a job that a
   * failover could still lose, so the query locks the job's row. The lock writes to the write-ahead
   * log, which makes this transaction's commit wait for the synchronous standby. The standby
   * receives the log in order, so by then it has the job too. The lock mode, FOR KEY SHARE, does
   * not block updates of the job's state.
   *
   * <p>If another transaction holds a conflicting lock, the query skips the job instead of waiting.
   * The caller then sees no existing job, and tries the insert again.
   */
  private static final Table<?> EXISTING =
      FindJobSql.byKey(
              select(WORK.WORK_ID, WORK.FINGERPRINT, WORK.FINAL_STATE, WORK.EFFECT),
              InsertJobsSql.SCOPE_KEY,
              RequestTable.CONTRACT_NAME.field(),
              RequestTable.IDEMPOTENCY_KEY.field())
          .forKeyShare()
          .skipLocked()
          .asTable("existing");

  static final Field<Boolean> IS_DISABLED =
      testScope(SCOPE.DISABLED_AT.isNotNull()).as("is_disabled");

  /** Whether the request's scope name has the same hash as the name of another scope. */
  static final Field<Boolean> SCOPE_COLLIDES =
      testScope(SCOPE.SCOPE_ID.ne(InsertJobsSql.SCOPE_ID)).as("scope_collides");

  static final Field<UUID> EXISTING_ID = column(EXISTING, WORK.WORK_ID).as("existing_id");

  static final Field<byte[]> FINGERPRINT =
      column(EXISTING, WORK.FINGERPRINT).as("existing_fingerprint");

  /**
   * The existing job's state. An unfinished job has it in its dispatch row, and a finished job in
   * {@code final_state}, except that a success is recorded as an applied permit until the job is
   * purged. The result is null if none of these exists.
   *
   * <p>The view {@code work_state} computes the same. Using the view would read {@code work} a
   * second time, possibly with a cached plan that scans the whole scope.
   */
  static final Field<String> STATE =
      coalesce(
              field(
                  select(UNFINISHED_WORK.STATE)
                      .from(UNFINISHED_WORK)
                      .where(isExisting(UNFINISHED_WORK))),
              column(EXISTING, WORK.FINAL_STATE).cast(SQLDataType.CLOB),
              field(
                  select(inline("succeeded"))
                      .from(PERMIT)
                      .where(isExisting(PERMIT))
                      .and(PERMIT.STATE.eq(inline(PermitState.applied)))
                      .limit(inline(1))))
          .as("existing_state");

  /** Null for an unfinished job, whose effect is not stored in {@code work}. */
  static final Field<Boolean> ENDED_WITHOUT_EFFECT =
      field(column(EXISTING, WORK.EFFECT).eq(inline(Effect.no))).as("ended_without_effect");

  static final Field<Boolean> DEADLINE_PASSED =
      field(InsertJobsSql.missesDeadline(ArrayColumn::field)).as("deadline_passed");

  static final Statement QUERY =
      Statement.ofRows(
          select(RequestTable.WORK_ID.field(), IS_DISABLED, SCOPE_COLLIDES)
              .select(EXISTING_ID, FINGERPRINT, STATE, ENDED_WITHOUT_EFFECT, DEADLINE_PASSED)
              .from(RequestTable.IDENTITIES.table())
              .leftJoin(lateral(EXISTING))
              .on(noCondition()));

  private NotInsertedSql() {}

  private static Condition isExisting(Table<?> table) {
    return sameColumn(table, WORK.SCOPE_KEY)
        .eq(InsertJobsSql.SCOPE_KEY)
        .and(sameColumn(table, WORK.WORK_ID).eq(column(EXISTING, WORK.WORK_ID)));
  }

  /**
   * Evaluates a condition on the request's scope. The result is null if the scope does not exist.
   */
  private static Field<Boolean> testScope(Condition condition) {
    return field(
        select(field(condition)).from(SCOPE).where(SCOPE.SCOPE_KEY.eq(InsertJobsSql.SCOPE_KEY)));
  }
}
