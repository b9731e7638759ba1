package dev.handofffence.internal.dispatch;

import static dev.handofffence.generated.Tables.CONTRACT;
import static dev.handofffence.generated.Tables.DISPATCH;
import static dev.handofffence.internal.sql.Columns.column;
import static dev.handofffence.internal.sql.Columns.scopeKeyEquals;
import static org.jooq.impl.DSL.condition;
import static org.jooq.impl.DSL.inline;
import static org.jooq.impl.DSL.name;
import static org.jooq.impl.DSL.select;

import dev.handofffence.generated.enums.DispatchState;
import dev.handofffence.generated.enums.ProviderSafety;
import java.util.Arrays;
import java.util.UUID;
import org.jooq.CommonTableExpression;
import org.jooq.Condition;
import org.jooq.Field;

/**
 * Gives typed access to a job's row in one of the common table expressions (CTEs) of {@link
 * TransitionSql}. A reference to a column that the CTE lacks fails when the statement is built.
 */
record TransitionRowSql(CommonTableExpression<?> cte) {

  <T> Field<T> get(Field<T> column) {
    return column(cte, column);
  }

  Condition is(Field<Boolean> flag) {
    return condition(get(flag));
  }

  /** Matches if one of these {@link Exit} or {@link Decision} values caused the transition. */
  Condition causedBy(Enum<?>... causes) {
    return get(TransitionSql.EXIT)
        .in(Arrays.stream(causes).map(cause -> inline(TransitionSql.text(cause))).toList());
  }

  /** Joins this job to another table, given that table's key columns. */
  Condition hasKey(Field<Long> scopeKey, Field<UUID> workId) {
    return scopeKeyEquals(scopeKey, get(DISPATCH.SCOPE_KEY)).and(workId.eq(get(DISPATCH.WORK_ID)));
  }

  /** Matches if the job had the given state before the transition. */
  Condition was(DispatchState state) {
    return get(DISPATCH.STATE).eq(inline(state));
  }

  Condition hasSafety(ProviderSafety safety) {
    return get(CONTRACT.PROVIDER_SAFETY).eq(inline(safety));
  }

  /**
   * Returns a CTE that adds computed columns to this one. Each new column is evaluated once per
   * job.
   */
  TransitionRowSql extend(String name, Field<?>... columns) {
    return new TransitionRowSql(
        name(name).asMaterialized(select(cte.asterisk()).select(columns).from(cte)));
  }
}
