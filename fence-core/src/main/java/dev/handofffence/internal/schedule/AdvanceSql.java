package dev.handofffence.internal.schedule;

import static dev.handofffence.generated.Tables.SCHEDULE;
import static dev.handofffence.internal.schedule.ScheduleSql.SCOPE_KEY;
import static dev.handofffence.internal.sql.SessionSettings.clock;
import static org.jooq.impl.DSL.coalesce;
import static org.jooq.impl.DSL.field;
import static org.jooq.impl.DSL.greatest;
import static org.jooq.impl.DSL.inline;
import static org.jooq.impl.DSL.lateral;
import static org.jooq.impl.DSL.least;
import static org.jooq.impl.DSL.select;
import static org.jooq.impl.DSL.update;
import static org.jooq.impl.DSL.when;

import dev.handofffence.internal.sql.ArrayColumn;
import dev.handofffence.internal.sql.ArrayTable;
import dev.handofffence.internal.sql.Binds;
import dev.handofffence.internal.sql.Columns;
import dev.handofffence.internal.sql.RoundTrip;
import dev.handofffence.internal.sql.Script;
import dev.handofffence.internal.sql.Statement;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Instant;
import java.util.List;
import java.util.UUID;
import java.util.function.Function;
import org.jooq.Field;
import org.jooq.Table;
import org.jooq.impl.SQLDataType;
import org.jspecify.annotations.Nullable;

/** Stores the last and the next run of the schedules that have been fired. */
final class AdvanceSql {
  private static final ArrayColumn<Advance, String> NAME =
      column(SCHEDULE.NAME, each -> each.firing.schedule().name());
  private static final ArrayColumn<Advance, Instant> NEXT_AT =
      column(SCHEDULE.NEXT_AT, each -> each.firing.next().at());
  private static final ArrayColumn<Advance, String> NEXT_LABEL =
      column(SCHEDULE.NEXT_LABEL, each -> each.firing.next().label());
  private static final ArrayColumn<Advance, Boolean> URGENT =
      column(SCHEDULE.URGENT, each -> each.firing.isUrgent());
  private static final ArrayColumn<Advance, Boolean> ENDS_REQUEST =
      column(Columns.named("ends_request", SQLDataType.BOOLEAN), each -> each.firing.endsRequest());
  private static final ArrayColumn<Advance, Long> SKIPPED =
      column(SCHEDULE.SKIPPED_RUNS, each -> each.firing.newlySkipped());

  // In the remaining columns, null keeps the stored value.
  private static final ArrayColumn<Advance, Instant> LAST_SKIPPED_AT =
      column(SCHEDULE.LAST_SKIPPED_AT, each -> each.firing.lastSkippedAt());
  private static final ArrayColumn<Advance, UUID> LAST_WORK_ID =
      column(SCHEDULE.LAST_WORK_ID, each -> each.last == null ? null : each.last.id);
  private static final ArrayColumn<Advance, Instant> LAST_RUN_AT =
      column(SCHEDULE.LAST_RUN_AT, each -> each.last == null ? null : each.last.run.at());
  private static final ArrayColumn<Advance, String> LAST_LABEL =
      column(SCHEDULE.LAST_LABEL, each -> each.last == null ? null : each.last.run.label());
  private static final ArrayColumn<Advance, String> WARNING =
      column(
          SCHEDULE.WARNING, each -> each.warning == null ? null : RunWarning.stored(each.warning));

  private static final ArrayTable<Advance> FIRED =
      new ArrayTable<>(
          List.of(
              NAME,
              NEXT_AT,
              NEXT_LABEL,
              URGENT,
              ENDS_REQUEST,
              SKIPPED,
              LAST_SKIPPED_AT,
              LAST_WORK_ID,
              LAST_RUN_AT,
              LAST_LABEL,
              WARNING));

  private static final Script ADVANCE = Script.of(advance());

  /**
   * The result of one firing.
   *
   * @param last null if no run has a job
   */
  record Advance(PreparedFiring firing, @Nullable LastJob last, @Nullable String warning) {}

  record LastJob(UUID id, PlannedRun run) {}

  private AdvanceSql() {}

  static void write(Connection transaction, long scopeKey, List<Advance> advances)
      throws SQLException {
    Binds binds = FIRED.bind(new Binds(), advances).set(SCOPE_KEY, scopeKey);
    RoundTrip.execute(transaction, ADVANCE, binds);
  }

  /**
   * If a next run is already due, its schedule's {@code due_at} is set to the current time, so that
   * other due schedules come first.
   */
  private static Statement advance() {
    // With a plain join, a plan that was cached while the scope was small could read all of it.
    var candidate = SCHEDULE.as("candidate");
    Field<Object> rowId = field("{0}.ctid", SQLDataType.OTHER, candidate).as("row_id");
    Table<?> found =
        select(rowId)
            .from(candidate)
            .where(candidate.SCOPE_KEY.eq(SCOPE_KEY))
            .and(candidate.NAME.eq(NAME.field()))
            .limit(inline(1))
            .asTable("found");
    Field<Instant> requestedAt = when(ENDS_REQUEST.field().isFalse(), SCHEDULE.RUN_REQUESTED_AT);
    Field<Instant> dueAt = ScheduleSql.inDatabaseTime(least(NEXT_AT.field(), requestedAt));
    return Statement.of(
        update(SCHEDULE)
            .set(SCHEDULE.NEXT_AT, NEXT_AT.field())
            .set(SCHEDULE.NEXT_LABEL, NEXT_LABEL.field())
            .set(SCHEDULE.URGENT, URGENT.field())
            .set(SCHEDULE.RUN_REQUESTED_AT, requestedAt)
            .set(SCHEDULE.DUE_AT, greatest(clock(), dueAt))
            .set(SCHEDULE.ERROR, inline(null, SCHEDULE.ERROR))
            .set(SCHEDULE.SKIPPED_RUNS, SCHEDULE.SKIPPED_RUNS.plus(SKIPPED.field()))
            .set(
                SCHEDULE.LAST_SKIPPED_AT,
                coalesce(LAST_SKIPPED_AT.field(), SCHEDULE.LAST_SKIPPED_AT))
            .set(SCHEDULE.LAST_WORK_ID, coalesce(LAST_WORK_ID.field(), SCHEDULE.LAST_WORK_ID))
            .set(SCHEDULE.LAST_RUN_AT, coalesce(LAST_RUN_AT.field(), SCHEDULE.LAST_RUN_AT))
            .set(SCHEDULE.LAST_LABEL, coalesce(LAST_LABEL.field(), SCHEDULE.LAST_LABEL))
            .set(SCHEDULE.WARNING, coalesce(WARNING.field(), SCHEDULE.WARNING))
            .from(FIRED.table(), lateral(found))
            .where("{0}.ctid = {1}", SCHEDULE, Columns.column(found, rowId)));
  }

  private static <T> ArrayColumn<Advance, T> column(
      Field<T> field, Function<Advance, ? extends @Nullable T> value) {
    return ArrayColumn.of("fired", field.getName(), field.getDataType(), value);
  }
}
