package dev.handofffence.internal.store;

import static dev.handofffence.generated.Tables.CONTRACT;
import static dev.handofffence.generated.Tables.OUTCOME;
import static dev.handofffence.generated.Tables.PERMIT;
import static dev.handofffence.generated.Tables.SCOPE;
import static dev.handofffence.generated.Tables.WORK;
import static dev.handofffence.generated.Tables.WORK_STATE;
import static org.jooq.impl.DSL.coalesce;
import static org.jooq.impl.DSL.field;
import static org.jooq.impl.DSL.inline;
import static org.jooq.impl.DSL.param;
import static org.jooq.impl.DSL.select;
import static org.jooq.impl.DSL.when;

import dev.handofffence.generated.Routines;
import dev.handofffence.generated.enums.PermitState;
import dev.handofffence.internal.sql.Binds;
import dev.handofffence.internal.sql.PlannerSql;
import dev.handofffence.internal.sql.Results;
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
import org.jooq.impl.DSL;
import org.jooq.impl.SQLDataType;

/** Reads a job with its payload, result and latest code. */
public final class FindJobSql {

  private static final Param<Long> SCOPE_KEY = param("scope_key", SQLDataType.BIGINT);
  private static final Param<String> CONTRACT_NAME = param("contract", SQLDataType.VARCHAR);
  private static final Param<String> KEY = param("key", SQLDataType.VARCHAR);

  /**
   * The encoded result, or null. When a job succeeds, its result is stored in the permit in the
   * state {@code applied}. A job that has already failed or been canceled gets no such permit. If a
   * webhook then reports a success, for example, the result is only in the table {@code outcome}.
   */
  static final Field<byte[]> RESULT =
      coalesce(resultOfPermit(), when(WORK_STATE.EFFECT.eq(inline("yes")), resultOfOutcome()))
          .as("result");

  /**
   * Whether a failover that no transaction has recorded yet may have changed the job's effect. The
   * view {@code work_state} knows only the recorded failovers, so it can show "no" although the new
   * one has lost an attempt. Callers must then report "unknown". A lost attempt cannot undo an
   * effect, so this is false if the effect is "yes".
   */
  public static final Field<Boolean> HAS_PENDING_FAILOVER =
      field(
              when(WORK_STATE.EFFECT.ne(inline("yes")), field(select(Routines.pendingFailover())))
                  .isNotNull())
          .as("has_pending_failover");

  /** Whether the job has replaced another, or was replaced. */
  public static final Field<Boolean> IS_IN_CHAIN =
      field(WORK.REPLACES.isNotNull().or(WORK.REPLACED_BY.isNotNull())).as("is_in_chain");

  /**
   * Finds a job by its key, which is stored in {@code idempotency_key}. A subquery looks up the
   * job's ID, and the outer query reads the job with that ID. The outer query repeats the condition
   * on {@code idempotency_key}, so that it stays fast even if the planner uses that column's index
   * instead of the primary key. It does so twice, because the view {@code work_state} reads {@code
   * work} again. {@code BETWEEN key AND key} matches the same rows as {@code =}.
   */
  private static final Statement FIND =
      Statement.ofRows(
          of(
              WORK.SCOPE_KEY
                  .eq(SCOPE_KEY)
                  .and(WORK.WORK_ID.eq(byKey(select(WORK.WORK_ID), SCOPE_KEY, CONTRACT_NAME, KEY)))
                  .and(WORK.IDEMPOTENCY_KEY.between(KEY, KEY))
                  .and(WORK_STATE.IDEMPOTENCY_KEY.between(KEY, KEY)),
              HAS_PENDING_FAILOVER,
              IS_IN_CHAIN,
              WORK_STATE.AMBIGUOUS,
              WORK_STATE.IS_CURRENT,
              WORK_STATE.REVISION));

  private static final Script BY_KEY =
      Script.of(
              Statement.of(
                  select(StoreSql.SAVE_SCOPES, StoreSql.setScope(SCOPE_KEY))
                      .select(PlannerSql.DISABLE_SEQSCAN)))
          .then(PlannerSql.withoutSort(FIND))
          .then(
              Script.of(Statement.of(select(StoreSql.RESTORE_SCOPES, PlannerSql.RESTORE_SEQSCAN))));

  private FindJobSql() {}

  /**
   * Selects columns of the {@code work} row with the given scope, contract name and job key. The
   * job key is stored in {@code idempotency_key}.
   *
   * <p>Run the query {@linkplain PlannerSql#withoutSort without sorts}, so that it uses the index
   * of the job keys. With 70 to 220 jobs, that index is one level deeper than the primary key, so
   * reading the scope by the primary key and sorting it looks cheaper. PostgreSQL would cache that
   * plan, and still scan the whole scope once it is large.
   */
  public static <R extends Record> SelectForUpdateStep<R> byKey(
      SelectFromStep<R> columns, Field<Long> scopeKey, Field<String> contract, Field<String> key) {
    return columns
        .from(WORK)
        .where(WORK.SCOPE_KEY.eq(scopeKey))
        .and(hasKey(key))
        .and(WORK.CONTRACT_NAME.eq(contract))
        .orderBy(WORK.IDEMPOTENCY_KEY)
        .limit(inline(1));
  }

  /**
   * Matches the {@code work} rows with a job key. Also order the query by {@code idempotency_key},
   * so that the planner picks the only index with that order. While a scope is small, the primary
   * key looks equally cheap, and a cached plan that used it would later scan the whole scope.
   *
   * <p>With a plain {@code =}, the planner would drop the ORDER BY. With BETWEEN, PostgreSQL 18
   * would prefer the primary key despite the sort.
   */
  public static Condition hasKey(Field<String> key) {
    return DSL.condition("{0} = any (array [{1}::text])", WORK.IDEMPOTENCY_KEY, key);
  }

  /**
   * Selects jobs for {@link WorkReader#read}. Row-level security hides a job unless the setting
   * {@link StoreSql#SCOPES} lists its scope.
   */
  public static SelectConditionStep<Record> of(Condition filter, Field<?>... extraColumns) {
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
            WORK_STATE.EFFECT,
            WORK_STATE.CODE,
            WORK_STATE.REFERENCE)
        .select(extraColumns)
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
    Results results = RoundTrip.execute(connection, BY_KEY, binds);
    return results
        .of(FIND)
        .optional()
        .filter(row -> row.get(SCOPE.SCOPE_ID).equals(scope)); // two scopes can share a scope key
  }

  /** Returns the result in the applied permit of the job in {@code work}, or null. */
  public static Field<byte[]> resultOfPermit() {
    return field(
        select(PERMIT.RESULT)
            .from(PERMIT)
            .where(PERMIT.SCOPE_KEY.eq(WORK.SCOPE_KEY))
            .and(PERMIT.WORK_ID.eq(WORK.WORK_ID))
            .and(PERMIT.STATE.eq(inline(PermitState.applied)))
            .orderBy(PERMIT.LEASE_GENERATION.desc())
            .limit(inline(1)));
  }

  /**
   * Returns the first result among the {@code outcome} rows of the job in {@code work}, or null.
   * The row remains if its success is later disputed or reversed, so this is the job's result only
   * while the effect is "yes".
   */
  public static Field<byte[]> resultOfOutcome() {
    return field(
        select(OUTCOME.RESULT)
            .from(OUTCOME)
            .where(OUTCOME.SCOPE_KEY.eq(WORK.SCOPE_KEY))
            .and(OUTCOME.WORK_ID.eq(WORK.WORK_ID))
            .and(OUTCOME.RESULT.isNotNull())
            .orderBy(OUTCOME.ENTRY)
            .limit(inline(1)));
  }
}
