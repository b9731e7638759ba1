package dev.handofffence.internal.operations.schedule;

import static dev.handofffence.generated.Tables.ALL_SCHEDULES;
import static dev.handofffence.generated.Tables.LIVE_WORKER;
import static dev.handofffence.generated.Tables.SCHEDULE;
import static dev.handofffence.generated.Tables.SCOPE;
import static dev.handofffence.internal.store.ScopedSql.ROW_COUNT;
import static dev.handofffence.internal.store.ScopedSql.SCOPE_ID;
import static dev.handofffence.internal.store.ScopedSql.SCOPE_KEY;
import static org.jooq.impl.DSL.condition;
import static org.jooq.impl.DSL.deleteFrom;
import static org.jooq.impl.DSL.inline;
import static org.jooq.impl.DSL.param;
import static org.jooq.impl.DSL.select;
import static org.jooq.impl.DSL.sum;
import static org.jooq.impl.DSL.update;
import static org.jooq.impl.DSL.when;

import dev.handofffence.internal.operations.view.Views;
import dev.handofffence.internal.schedule.Recurrence;
import dev.handofffence.internal.schedule.ScheduleSql;
import dev.handofffence.internal.sql.Row;
import dev.handofffence.internal.sql.Script;
import dev.handofffence.internal.sql.SessionSettings;
import dev.handofffence.internal.sql.Statement;
import dev.handofffence.internal.validation.Arguments;
import dev.handofffence.operator.ScheduleView;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import org.jooq.Condition;
import org.jooq.Field;
import org.jooq.Param;
import org.jooq.impl.DSL;
import org.jooq.impl.SQLDataType;

/**
 * Lists, runs, pauses and deletes schedules for operators. A <em>run</em> is one planned occurrence
 * of a schedule, for which a worker enqueues a job.
 */
final class ScheduleAdminSql {

  /** The schedule name in a command, or the search text in {@link ScheduleSearchSql}. */
  static final Param<String> NAME = param("name", SQLDataType.CLOB);

  private static final Condition IS_TARGET = ScheduleSql.hasName(SCOPE_KEY, NAME);
  static final Field<String> STATUS =
      when(ALL_SCHEDULES.PAUSED.isTrue(), inline("PAUSED"))
          .when(ALL_SCHEDULES.ERROR.isNotNull(), inline("FAILING"))
          .when(ALL_SCHEDULES.OVERDUE.isTrue(), inline("OVERDUE"))
          .otherwise(inline("ACTIVE"))
          .as("status");
  private static final Field<Long> SKIPPED =
      sum(ALL_SCHEDULES.SKIPPED_RUNS).cast(SQLDataType.BIGINT).as("skipped");

  static final Statement COUNTS =
      Statement.ofRows(
          select(ALL_SCHEDULES.CONTRACT_NAME, STATUS, ROW_COUNT, SKIPPED)
              .from(ALL_SCHEDULES)
              .groupBy(ALL_SCHEDULES.CONTRACT_NAME, STATUS));

  /**
   * A scope's key is a hash of its name. Comparing the names too keeps a command from changing the
   * schedule of another scope with the same hash.
   */
  private static final Condition KEY_BELONGS_TO_SCOPE =
      SCOPE_ID.eq(select(SCOPE.SCOPE_ID).from(SCOPE).where(SCOPE.SCOPE_KEY.eq(SCOPE_KEY)));

  /** Locks a schedule. Returns no row if it does not exist. */
  static final Statement LOCK =
      Statement.ofRows(
          select(SCHEDULE.fields())
              .select(ScheduleSql.READ_AT)
              .from(SCHEDULE)
              .where(IS_TARGET)
              .and(KEY_BELONGS_TO_SCOPE)
              .forUpdate());

  /**
   * Reads what the live workers declare. A schedule that one of them declares must not be deleted,
   * because that worker would store it again.
   */
  static final Statement LIVE_MANIFESTS =
      Statement.ofRows(DSL.selectDistinct(LIVE_WORKER.MANIFEST).from(LIVE_WORKER));

  /**
   * False if the schedule runs once per day, week or month, and the current one has already had its
   * run.
   */
  static final Param<Boolean> MAY_RUN = param("may_run", SQLDataType.BOOLEAN);

  static final Script REQUEST_RUN =
      Script.of(
          Statement.ofRows(
              update(SCHEDULE)
                  .set(SCHEDULE.RUN_REQUESTED_AT, ScheduleSql.NOW)
                  .set(SCHEDULE.DUE_AT, SessionSettings.clock())
                  .where(IS_TARGET)
                  .and(SCHEDULE.RUN_REQUESTED_AT.isNull())
                  .and(condition(MAY_RUN))
                  .returningResult(SCHEDULE.SCOPE_KEY)));

  /**
   * Pauses a schedule. Workers skip the runs that were planned between {@code paused_at} and {@code
   * resumed_at}, and the row stores only one such interval. If no worker has skipped the runs of
   * the previous pause yet, the new pause keeps the old {@code paused_at}, so that those runs are
   * still skipped.
   */
  static final Script PAUSE =
      setPaused(
          true,
          SCHEDULE.PAUSED_AT,
          when(SCHEDULE.NEXT_AT.lt(SCHEDULE.RESUMED_AT), SCHEDULE.PAUSED_AT)
              .otherwise(ScheduleSql.NOW));

  static final Script RESUME = setPaused(false, SCHEDULE.RESUMED_AT, ScheduleSql.NOW);
  static final Script DELETE =
      Script.of(
          Statement.ofRows(
              deleteFrom(SCHEDULE).where(IS_TARGET).returningResult(SCHEDULE.SCOPE_KEY)));

  private ScheduleAdminSql() {}

  private static Script setPaused(boolean paused, Field<Instant> column, Field<Instant> time) {
    return Script.of(
        Statement.ofRows(
            update(SCHEDULE)
                .set(SCHEDULE.PAUSED, inline(paused))
                .set(column, time)
                .where(IS_TARGET)
                .and(SCHEDULE.PAUSED.ne(inline(paused)))
                .returningResult(SCHEDULE.SCOPE_KEY)));
  }

  static ScheduleView view(Row row) {
    String expression = row.get(ALL_SCHEDULES.EXPRESSION);
    // A schedule with a fixed interval has an empty zone, and a duration as its expression.
    String zone = row.get(ALL_SCHEDULES.ZONE);

    return new Views.ScheduleView(
        row.get(ALL_SCHEDULES.SCOPE_ID),
        row.get(ALL_SCHEDULES.NAME),
        row.get(ALL_SCHEDULES.CONTRACT_NAME),
        zone.isEmpty()
            ? "every " + Arguments.format(Duration.parse(expression))
            : expression + " " + zone,
        Recurrence.currentPeriod(expression, zone, row.get(ALL_SCHEDULES.READ_AT)),
        row.get(ALL_SCHEDULES.DECLARED),
        ScheduleView.Status.valueOf(row.get(STATUS)),
        row.get(ALL_SCHEDULES.NEXT_AT),
        Optional.ofNullable(row.get(ALL_SCHEDULES.RUN_REQUESTED_AT)),
        Optional.ofNullable(row.get(ALL_SCHEDULES.LAST_RUN_AT)),
        Optional.ofNullable(row.get(ALL_SCHEDULES.LAST_WORK_ID)),
        row.get(ALL_SCHEDULES.SKIPPED_RUNS),
        Optional.ofNullable(row.get(ALL_SCHEDULES.LAST_SKIPPED_AT)),
        Optional.ofNullable(row.get(ALL_SCHEDULES.ERROR)),
        Optional.ofNullable(row.get(ALL_SCHEDULES.WARNING)));
  }

  static ScheduleView.Count count(Row row) {
    return new Views.ScheduleView.Count(
        row.get(ALL_SCHEDULES.CONTRACT_NAME),
        ScheduleView.Status.valueOf(row.get(STATUS)),
        row.get(ROW_COUNT),
        row.get(SKIPPED));
  }
}
