package dev.handofffence.internal.dispatch;

import static dev.handofffence.generated.Tables.CONTRACT;
import static dev.handofffence.generated.Tables.DISPATCH;
import static dev.handofffence.internal.sql.Columns.column;
import static org.jooq.impl.DSL.condition;
import static org.jooq.impl.DSL.inline;
import static org.jooq.impl.DSL.name;
import static org.jooq.impl.DSL.select;

import dev.handofffence.generated.enums.DispatchState;
import dev.handofffence.generated.enums.ProviderSafety;
import java.util.Arrays;
import org.jooq.CommonTableExpression;
import org.jooq.Condition;
import org.jooq.Field;

/** One job in a CTE of a transition. Each column is checked when the statement is built. */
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

  Condition was(DispatchState state) {
    return get(DISPATCH.STATE).eq(inline(state));
  }

  Condition hasSafety(ProviderSafety safety) {
    return get(CONTRACT.PROVIDER_SAFETY).eq(inline(safety));
  }

  /** Returns a CTE that adds computed columns to this one. Each is evaluated once per job. */
  TransitionRowSql extend(String name, Field<?>... columns) {
    return new TransitionRowSql(
        name(name).asMaterialized(select(cte.asterisk()).select(columns).from(cte)));
  }
}
