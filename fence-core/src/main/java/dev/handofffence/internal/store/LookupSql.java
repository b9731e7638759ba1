package dev.handofffence.internal.store;

import static dev.handofffence.generated.Tables.CONTRACT;
import static dev.handofffence.generated.Tables.DISPATCH;
import static dev.handofffence.generated.Tables.OUTCOME;
import static dev.handofffence.generated.Tables.PERMIT;
import static dev.handofffence.generated.Tables.SCOPE;
import static dev.handofffence.generated.Tables.WORK;
import static dev.handofffence.generated.Tables.WORK_STATE;
import static dev.handofffence.internal.sql.SessionSettings.clock;
import static org.jooq.impl.DSL.coalesce;
import static org.jooq.impl.DSL.field;
import static org.jooq.impl.DSL.inline;
import static org.jooq.impl.DSL.noCondition;
import static org.jooq.impl.DSL.param;
import static org.jooq.impl.DSL.select;
import static org.jooq.impl.DSL.when;

import dev.handofffence.generated.enums.PermitState;
import dev.handofffence.generated.enums.SuspendReason;
import dev.handofffence.internal.sql.Binds;
import dev.handofffence.internal.sql.PlannerSql;
import dev.handofffence.internal.sql.RoundTrip;
import dev.handofffence.internal.sql.Row;
import dev.handofffence.internal.sql.Script;
import dev.handofffence.internal.sql.Statement;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;
import org.jooq.Condition;
import org.jooq.Field;
import org.jooq.Param;
import org.jooq.Record;
import org.jooq.SelectConditionStep;
import org.jooq.SelectForUpdateStep;
import org.jooq.SelectFromStep;
import org.jooq.impl.SQLDataType;

/** Reads a job with its payload, result and latest code. */
public final class LookupSql {

  private static final Param<Long> SCOPE_KEY = param("scope_key", SQLDataType.BIGINT);
  private static final Param<String> CONTRACT_NAME = param("contract", SQLDataType.VARCHAR);
  private static final Param<String> KEY = param("key", SQLDataType.VARCHAR);

  /** The encoded result of the job's last attempt that had its effect, or null. */
  public static final Field<byte[]> RESULT =
      fromLastPermit(PERMIT.RESULT, PERMIT.STATE.eq(inline(PermitState.applied))).as("result");

  /**
   * The code with which the job finished, or the reason why it is waiting. If the job has neither,
   * this is the latest code that one of its attempts recorded.
   */
  static final Field<String> CODE =
      coalesce(
              WORK_STATE.CODE,
              WORK_STATE.REASON,
              fromLastPermit(PERMIT.CODE, PERMIT.CODE.isNotNull()))
          .as("code");

  /**
   * The provider's reference for the job's last pending operation. It normally comes from a permit.
   * The {@code outcome} table holds reports from other sources, such as webhooks. If that table has
   * the reference of a newer operation, that reference takes precedence, because a failover may
   * have lost the newer operation's permit.
   */
  public static final Field<String> REFERENCE =
      coalesce(
              field(
                  select(OUTCOME.REFERENCE)
                      .from(OUTCOME)
                      .where(OUTCOME.SCOPE_KEY.eq(WORK.SCOPE_KEY))
                      .and(OUTCOME.WORK_ID.eq(WORK.WORK_ID))
                      .and(OUTCOME.KIND.eq(inline("pending")))
                      .and(lastReference(supersedesOutcome()).isNull())
                      .orderBy(OUTCOME.ENTRY.desc())
                      .limit(inline(1))),
              lastReference(noCondition()))
          .as("reference");

  /**
   * Finds a job by its key, which is stored in {@code idempotency_key}. A subquery looks up the
   * job's ID, and the outer query reads the job with that ID. The outer query repeats the condition
   * on {@code idempotency_key}, so that it stays fast even if the planner uses that column's index
   * instead of the primary key.
   */
  private static final Statement FIND =
      Statement.ofRows(
          of(
              WORK.SCOPE_KEY
                  .eq(SCOPE_KEY)
                  .and(WORK.WORK_ID.eq(byKey(select(WORK.WORK_ID), SCOPE_KEY, CONTRACT_NAME, KEY)))
                  .and(WORK.IDEMPOTENCY_KEY.between(KEY, KEY))
                  .and(WORK_STATE.IDEMPOTENCY_KEY.between(KEY, KEY))));

  private static final Script BY_KEY =
      Script.of(
          Statement.of(
              select(StoreSql.SAVE_SCOPES, StoreSql.setScope(SCOPE_KEY))
                  .select(PlannerSql.DISABLE_SEQSCAN)),
          FIND,
          Statement.of(select(StoreSql.RESTORE_SCOPES, PlannerSql.RESTORE_SEQSCAN)));

  private LookupSql() {}

  /**
   * Computes the state of an unfinished job from its {@code dispatch} row. This is the same rule as
   * in the {@code work_state} view, for queries in which the view would be too slow.
   */
  public static Field<String> unfinishedState(Field<Integer> activeEpoch) {
    Condition isPending =
        DISPATCH.REASON.eq(inline(SuspendReason.awaiting_outcome)).and(DISPATCH.DUE_AT.gt(clock()));
    return when(DISPATCH.EPOCH_NO.ne(activeEpoch), inline("suspended"))
        .when(isPending, inline("pending"))
        .otherwise(DISPATCH.STATE.cast(SQLDataType.CLOB));
  }

  private static Field<String> lastReference(Condition filter) {
    return fromLastPermit(PERMIT.REFERENCE, PERMIT.REFERENCE.isNotNull().and(filter));
  }

  /**
   * Whether a permit's reference takes precedence over that of an {@code outcome} row. It does in
   * three cases: the permit is applied; the permit was settled after the row was recorded; or the
   * row reports on the permit's attempt or an earlier one.
   */
  private static Condition supersedesOutcome() {
    return PERMIT
        .STATE
        .eq(inline(PermitState.applied))
        .or(PERMIT.SETTLED_AT.gt(OUTCOME.RECORDED_AT))
        .or(OUTCOME.LEASE_GENERATION.between(inline(1), PERMIT.LEASE_GENERATION));
  }

  /**
   * Selects columns of the {@code work} row with the given scope, contract name and job key. The
   * job key is stored in {@code idempotency_key}.
   *
   * <p>The query uses BETWEEN and ORDER BY instead of {@code =} so that the planner picks the index
   * on {@code idempotency_key}, which is the only index with that order. While a scope is small,
   * the primary key looks equally cheap, and a cached plan that used it would later scan the whole
   * scope.
   */
  public static <R extends Record> SelectForUpdateStep<R> byKey(
      SelectFromStep<R> columns, Field<Long> scopeKey, Field<String> contract, Field<String> key) {
    return columns
        .from(WORK)
        .where(WORK.SCOPE_KEY.eq(scopeKey))
        .and(WORK.IDEMPOTENCY_KEY.between(key, key))
        .and(WORK.CONTRACT_NAME.eq(contract))
        .orderBy(WORK.IDEMPOTENCY_KEY)
        .limit(inline(1));
  }

  /**
   * Selects jobs for {@link WorkReader#read}. Row-level security hides a job unless the setting
   * {@link StoreSql#SCOPES} lists its scope.
   */
  public static SelectConditionStep<Record> of(Condition filter) {
    return select(
            WORK_STATE.WORK_ID,
            SCOPE.SCOPE_ID,
            WORK.IDEMPOTENCY_KEY,
            WORK.PAYLOAD,
            WORK.HEADERS,
            WORK_STATE.STATE,
            WORK_STATE.ATTEMPT,
            WORK_STATE.DUE_AT)
        .select(
            WORK.PROVIDER_KEY,
            CONTRACT.VERSION,
            CONTRACT.PAYLOAD_FORMAT,
            CONTRACT.RESULT_FORMAT,
            RESULT,
            CODE,
            REFERENCE)
        .from(WORK)
        .join(WORK_STATE)
        .on(WORK_STATE.SCOPE_KEY.eq(WORK.SCOPE_KEY))
        .and(WORK_STATE.WORK_ID.eq(WORK.WORK_ID))
        .join(CONTRACT)
        .on(CONTRACT.CONTRACT_KEY.eq(WORK.CONTRACT_KEY))
        .join(SCOPE)
        .on(SCOPE.SCOPE_KEY.eq(WORK.SCOPE_KEY))
        .where(filter);
  }

  /** Finds a job by key. The settings of the transaction are the same afterward. */
  public static Optional<Row> find(Connection connection, String scope, String key, String contract)
      throws SQLException {
    Binds binds =
        new Binds().set(SCOPE_KEY, ScopeKey.of(scope)).set(KEY, key).set(CONTRACT_NAME, contract);
    return RoundTrip.execute(connection, BY_KEY, binds)
        .of(FIND)
        .optional()
        .filter(row -> row.get(SCOPE.SCOPE_ID).equals(scope)); // two scopes can share a scope key
  }

  /** Selects a column of the job's latest permit that matches the filter. */
  private static <T> Field<T> fromLastPermit(Field<T> column, Condition filter) {
    return field(
        select(column)
            .from(PERMIT)
            .where(PERMIT.SCOPE_KEY.eq(WORK.SCOPE_KEY))
            .and(PERMIT.WORK_ID.eq(WORK.WORK_ID))
            .and(filter)
            .orderBy(PERMIT.LEASE_GENERATION.desc())
            .limit(inline(1)));
  }
}
