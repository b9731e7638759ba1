package dev.handofffence.internal.operations.query;

import static dev.handofffence.generated.Tables.COUNT_FAILING_CALLS;
import static dev.handofffence.generated.Tables.COUNT_JOBS;
import static dev.handofffence.generated.Tables.RECENT_COUNTS;
import static dev.handofffence.internal.sql.Columns.sameColumn;
import static org.jooq.impl.DSL.inline;
import static org.jooq.impl.DSL.select;
import static org.jooq.impl.DSL.selectDistinct;

import dev.handofffence.Effect;
import dev.handofffence.internal.operations.view.Views;
import dev.handofffence.internal.sql.Columns;
import dev.handofffence.internal.sql.Enums;
import dev.handofffence.internal.sql.Row;
import dev.handofffence.internal.sql.SessionSettings;
import dev.handofffence.internal.sql.Statement;
import dev.handofffence.operator.DisplayStatus;
import dev.handofffence.operator.ErrorSource;
import dev.handofffence.operator.FailingCall;
import dev.handofffence.tools.WorkCount;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jooq.Field;
import org.jooq.Table;
import org.jooq.impl.SQLDataType;

/**
 * Counts the jobs and the failing calls of all scopes, each in one statement. A <em>failing
 * call</em> is a completion callback or a reconciler that has recently thrown or timed out; {@link
 * FailingCall} has the details.
 */
public final class CountSql {

  /** Counts the unfinished, failed and canceled jobs, and the disputed successes. */
  public static final Statement COUNTS =
      Statement.ofRows(select(COUNT_JOBS.fields()).from(COUNT_JOBS.call(inline(true))));

  /** Counts the jobs that are unfinished or need attention. */
  public static final Statement OPEN =
      Statement.ofRows(select(COUNT_JOBS.fields()).from(COUNT_JOBS.call(inline(false))));

  public static final Statement FAILING_CALLS =
      Statement.ofRows(
          select(
                  COUNT_FAILING_CALLS.CONTRACT_NAME,
                  COUNT_FAILING_CALLS.SOURCE,
                  COUNT_FAILING_CALLS.CALLS)
              .from(COUNT_FAILING_CALLS.call()));

  static final Field<Long> SCOPE_KEY = Columns.named("scope_key", SQLDataType.BIGINT);

  /** Lists the scopes that have a failing call. */
  static final Statement FAILING_SCOPES =
      Statement.ofRows(
          selectDistinct(
                  SessionSettings.function(
                          "unnest", SQLDataType.BIGINT, COUNT_FAILING_CALLS.SCOPE_KEYS)
                      .as(SCOPE_KEY))
              .from(COUNT_FAILING_CALLS.call()));

  /**
   * Returns the rows of both {@link #OPEN} and {@link #FAILING_CALLS}. In a large store, one
   * process counts and the others reuse its result, which can therefore be minutes old.
   */
  static final Statement RECENT =
      Statement.ofRows(select(RECENT_COUNTS.fields()).from(RECENT_COUNTS.call()));

  private CountSql() {}

  /**
   * Reads the rows that count jobs, largest first. Skips the rows without a number of jobs, because
   * {@link #RECENT} also returns those that count failing calls.
   *
   * @param source the function that has returned the rows
   */
  public static List<WorkCount> jobs(Stream<Row> rows, Table<?> source) {
    return rows.filter(row -> row.get(sameColumn(source, COUNT_JOBS.JOBS)) != null)
        .<WorkCount>map(row ->
            new Views.WorkCount(
                row.get(sameColumn(source, COUNT_JOBS.CONTRACT_NAME)),
                Enums.of(DisplayStatus.class, row.get(sameColumn(source, COUNT_JOBS.STATUS))),
                Optional.ofNullable(row.get(sameColumn(source, COUNT_JOBS.CODE))),
                Enums.of(Effect.class, row.get(sameColumn(source, COUNT_JOBS.EFFECT))),
                row.get(sameColumn(source, COUNT_JOBS.JOBS)),
                row.get(sameColumn(source, COUNT_JOBS.AGE)),
                row.get(sameColumn(source, COUNT_JOBS.UNPAUSED_AGE)),
                row.get(sameColumn(source, COUNT_JOBS.FAILING_FOR)),
                row.get(sameColumn(source, COUNT_JOBS.NEEDS_ATTENTION))))
        .sorted(Comparator.comparingLong(WorkCount::count).reversed())
        .toList();
  }

  /** Like {@link #jobs}, for the rows that count failing calls. */
  public static List<FailingCall.Count> calls(Stream<Row> rows, Table<?> source) {
    return rows.filter(row -> row.get(sameColumn(source, COUNT_FAILING_CALLS.CALLS)) != null)
        .<FailingCall.Count>map(row ->
            new Views.FailingCall.Count(
                row.get(sameColumn(source, COUNT_FAILING_CALLS.CONTRACT_NAME)),
                Enums.of(
                    ErrorSource.class, row.get(sameColumn(source, COUNT_FAILING_CALLS.SOURCE))),
                row.get(sameColumn(source, COUNT_FAILING_CALLS.CALLS))))
        .sorted(Comparator.comparingLong(FailingCall.Count::count).reversed())
        .toList();
  }
}
