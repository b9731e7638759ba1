package dev.handofffence.internal.store;

import static dev.handofffence.generated.Tables.CONTRACT;
import static dev.handofffence.generated.Tables.SCOPE;
import static dev.handofffence.generated.Tables.WORK;
import static dev.handofffence.internal.sql.Columns.column;
import static dev.handofffence.internal.sql.Columns.sameColumn;
import static org.jooq.impl.DSL.count;
import static org.jooq.impl.DSL.field;
import static org.jooq.impl.DSL.param;
import static org.jooq.impl.DSL.select;
import static org.jooq.impl.DSL.table;
import static org.jooq.impl.DSL.unnest;

import dev.handofffence.internal.sql.Binds;
import dev.handofffence.internal.sql.PlannerSql;
import dev.handofffence.internal.sql.SessionSettings;
import dev.handofffence.internal.sql.Statement;
import dev.handofffence.operator.WorkView;
import java.time.Duration;
import java.time.Instant;
import java.util.UUID;
import org.jooq.Condition;
import org.jooq.Field;
import org.jooq.Param;
import org.jooq.Table;
import org.jooq.impl.SQLDataType;

/**
 * The parameters, expressions and conversions that commands, reconcilers and searches share.
 *
 * <p>Row-level security hides all jobs until a transaction declares which scopes it uses. Each
 * query that reads jobs must therefore be preceded by either {@link #USE_SCOPE} or {@link
 * #USE_SCOPE_BATCH}.
 */
public final class ScopedSql {

  /** The hash of the scope name. It is also the key of the scope's advisory lock. */
  public static final Param<Long> SCOPE_KEY = param("scope_key", SQLDataType.BIGINT);

  /**
   * The scope name. Statements compare it in addition to the scope key, because two names can have
   * the same hash.
   */
  public static final Param<String> SCOPE_ID = param("scope_id", SQLDataType.VARCHAR);

  public static final Param<UUID> WORK_ID = param("work_id", SQLDataType.UUID);
  public static final Param<Integer> ROW_LIMIT = param("limit", SQLDataType.INTEGER);

  /**
   * The all-zero UUID, which no job has. Statements take it to mean "no job", as for a filter
   * without an ID. It sorts before every other ID, so paging by ID also starts from it.
   */
  public static final UUID NO_WORK = new UUID(0, 0);

  public static final Field<Instant> NOW = SessionSettings.clock();

  public static final Field<Long> ROW_COUNT = count().cast(SQLDataType.BIGINT).as("row_count");

  /** The keys of the scopes that one query covers. */
  public static final Param<Long[]> BATCH_SCOPE_KEYS =
      param("scope_keys", SQLDataType.BIGINT.array());

  /** A table with one row for each element of {@link #BATCH_SCOPE_KEYS}. */
  public static final Table<?> BATCH_SCOPES = unnest(BATCH_SCOPE_KEYS).as("batch", "scope_key");

  /** The only column of {@link #BATCH_SCOPES}. */
  public static final Field<Long> BATCH_SCOPE_KEY = column(BATCH_SCOPES, SCOPE.SCOPE_KEY);

  /** Makes the scope {@link #SCOPE_KEY} visible, and makes the planner use index lookups. */
  public static final Statement USE_SCOPE = configure(StoreSql.setScope(SCOPE_KEY));

  /** Like {@link #USE_SCOPE}, for all scopes in {@link #BATCH_SCOPE_KEYS}. */
  public static final Statement USE_SCOPE_BATCH =
      configure(
          SessionSettings.setLocally(StoreSql.SCOPES, BATCH_SCOPE_KEYS.cast(SQLDataType.VARCHAR)));

  private ScopedSql() {}

  /**
   * Returns the first statement of a transaction. The statement evaluates the given expressions in
   * order, for example to change a setting or acquire a lock. It also makes the planner use index
   * lookups, because a plan that was cached while a table was small would otherwise keep scanning
   * the whole table as it grows.
   */
  public static Statement configure(Field<?>... settingsAndLocks) {
    return Statement.of(select(settingsAndLocks).select(PlannerSql.USE_INDEXES));
  }

  public static Binds binds(String scope) {
    return new Binds().set(SCOPE_KEY, ScopeKey.of(scope)).set(SCOPE_ID, scope);
  }

  public static Binds binds(WorkView work) {
    return binds(work.scope()).set(WORK_ID, work.workId());
  }

  /** Matches the rows of the job that is bound to {@link #SCOPE_KEY} and {@link #WORK_ID}. */
  public static Condition isBoundJob(Table<?> table) {
    return isJob(table, SCOPE_KEY, WORK_ID);
  }

  /** Joins two tables on their {@code scope_key} and {@code work_id} columns. */
  public static Condition isSameJob(Table<?> table, Table<?> other) {
    return isJob(table, sameColumn(other, WORK.SCOPE_KEY), sameColumn(other, WORK.WORK_ID));
  }

  /** Matches the rows of a job, in any table with {@code scope_key} and {@code work_id}. */
  public static Condition isJob(Table<?> table, Field<Long> scopeKey, Field<UUID> workId) {
    return sameColumn(table, WORK.SCOPE_KEY)
        .eq(scopeKey)
        .and(sameColumn(table, WORK.WORK_ID).eq(workId));
  }

  public static Field<Duration> timeSince(Field<Instant> time) {
    return field("({0} - {1})", CONTRACT.LEASE_DURATION.getDataType(), NOW, time);
  }
}
