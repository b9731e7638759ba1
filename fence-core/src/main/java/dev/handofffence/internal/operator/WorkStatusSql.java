package dev.handofffence.internal.operator;

import static org.jooq.impl.DSL.field;
import static org.jooq.impl.DSL.inline;
import static org.jooq.impl.DSL.when;

import dev.handofffence.operator.WorkStatus;
import java.time.Instant;
import java.util.Locale;
import org.jooq.Field;
import org.jooq.impl.SQLDataType;

/** Derives a {@link WorkStatus}, so that lists, filters and counts agree. */
final class WorkStatusSql {

  /** Stable within a statement, which may evaluate a status several times. */
  static final Field<Instant> NOW = field("pg_catalog.statement_timestamp()", SQLDataType.INSTANT);

  private WorkStatusSql() {}

  /** Returns the name of the status, given a state as in the {@code work_state} view. */
  static Field<String> of(
      Field<String> state, Field<Integer> attempt, Field<Instant> dueAt, Field<Instant> notBefore) {
    return when(state.eq(inline("leased")), literal(WorkStatus.RUNNING))
        .when(state.eq(inline("suspended")), literal(WorkStatus.NEEDS_ATTENTION))
        .when(state.ne(inline("ready")), state)
        .when(notBefore.gt(NOW), literal(WorkStatus.SCHEDULED))
        .when(attempt.gt(inline(0)).or(dueAt.gt(NOW)), literal(WorkStatus.RETRYING))
        .otherwise(literal(WorkStatus.QUEUED));
  }

  static WorkStatus read(String text) {
    return WorkStatus.valueOf(text.toUpperCase(Locale.ROOT));
  }

  static String text(WorkStatus status) {
    return status.name().toLowerCase(Locale.ROOT);
  }

  private static Field<String> literal(WorkStatus status) {
    return inline(text(status));
  }
}
