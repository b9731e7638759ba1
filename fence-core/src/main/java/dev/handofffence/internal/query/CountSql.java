package dev.handofffence.internal.query;

import static dev.handofffence.generated.Tables.CONTRACT;
import static dev.handofffence.generated.Tables.FINISHED_WORK;
import static dev.handofffence.generated.Tables.PERMIT;
import static dev.handofffence.generated.Tables.UNFINISHED_WORK;
import static dev.handofffence.internal.query.OperatorSql.BATCH_SCOPES;
import static dev.handofffence.internal.query.OperatorSql.BATCH_SCOPE_KEY;
import static dev.handofffence.internal.query.OperatorSql.ROW_COUNT;
import static dev.handofffence.internal.query.OperatorSql.isSameJob;
import static dev.handofffence.internal.query.OperatorSql.timeSince;
import static dev.handofffence.internal.sql.Columns.column;
import static org.jooq.impl.DSL.coalesce;
import static org.jooq.impl.DSL.field;
import static org.jooq.impl.DSL.inline;
import static org.jooq.impl.DSL.lateral;
import static org.jooq.impl.DSL.min;
import static org.jooq.impl.DSL.select;
import static org.jooq.impl.DSL.when;

import dev.handofffence.Effect;
import dev.handofffence.internal.sql.Columns;
import dev.handofffence.internal.sql.Enums;
import dev.handofffence.internal.sql.Row;
import dev.handofffence.internal.sql.Statement;
import dev.handofffence.operator.WorkCount;
import dev.handofffence.operator.WorkStatus;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import org.jooq.Condition;
import org.jooq.Field;
import org.jooq.Record6;
import org.jooq.Select;
import org.jooq.SortField;
import org.jooq.Table;
import org.jooq.impl.SQLDataType;

/** Counts the jobs in a batch of scopes, grouped by contract, status, code and effect. */
public final class CountSql {

  private static final Field<String> STATUS = Columns.named("state", SQLDataType.CLOB);
  private static final Field<String> CODE = Columns.named("code", SQLDataType.CLOB);

  private static final Field<String> EFFECT = Columns.named("effect", SQLDataType.CLOB);

  /** When a job became due, or was leased, suspended or finished. */
  private static final Field<Instant> SINCE = Columns.named("since", SQLDataType.INSTANT);

  private static final Field<Instant> FIRST_FAILURE =
      Columns.named("first_failure", SQLDataType.INSTANT);
  private static final Field<Duration> AGE = timeSince(min(SINCE)).as("age");
  private static final Field<Duration> FAILING_FOR =
      timeSince(min(FIRST_FAILURE)).as("failing_for");

  /** Counts the unfinished, failed and canceled jobs, and the disputed successes. */
  public static final Statement COUNTS = counts(unfinished().unionAll(unsuccessful()));

  /** Counts only the unfinished jobs. */
  public static final Statement UNFINISHED = counts(unfinished());

  private CountSql() {}

  private static Statement counts(Select<?> source) {
    Table<?> jobs = source.asTable("jobs");
    return Statement.ofRows(
        select(CONTRACT.NAME, STATUS, CODE, EFFECT, ROW_COUNT, AGE, FAILING_FOR)
            .from(BATCH_SCOPES, lateral(jobs))
            .join(CONTRACT)
            .on(CONTRACT.CONTRACT_KEY.eq(column(jobs, CONTRACT.CONTRACT_KEY)))
            .groupBy(CONTRACT.NAME, STATUS, CODE, EFFECT));
  }

  private static Select<Record6<Long, String, String, String, Instant, Instant>> unfinished() {
    var job = UNFINISHED_WORK;
    Condition wasClaimed = job.LEASE_GENERATION.gt(inline(0));
    Field<String> lastCode = ofFailedAttempt(PERMIT.CODE, PERMIT.LEASE_GENERATION.desc());
    Field<Instant> firstFailure = ofFailedAttempt(PERMIT.SETTLED_AT, PERMIT.LEASE_GENERATION.asc());
    return select(
            job.CONTRACT_KEY,
            WorkViewSql.status(job.STATE, job.ATTEMPT, job.DUE_AT, job.NOT_BEFORE, job.BLOCKED)
                .as(STATUS),
            coalesce(job.REASON, when(wasClaimed, lastCode)).as(CODE),
            job.EFFECT,
            coalesce(job.LEASED_AT, job.DUE_AT).as(SINCE),
            when(job.REASON.isNull().and(wasClaimed), firstFailure).as(FIRST_FAILURE))
        .from(job)
        .where(job.SCOPE_KEY.eq(BATCH_SCOPE_KEY));
  }

  private static Select<Record6<Long, String, String, String, Instant, Instant>> unsuccessful() {
    var job = FINISHED_WORK;
    Field<Instant> since = coalesce(job.FINISHED_AT, job.ENQUEUED_AT);
    return select(
            job.CONTRACT_KEY,
            coalesce(job.FINAL_STATE.cast(SQLDataType.CLOB), inline("succeeded")),
            job.CODE,
            job.EFFECT,
            since,
            since)
        .from(job)
        .where(job.SCOPE_KEY.eq(BATCH_SCOPE_KEY))
        .and(job.UNSUCCESSFUL);
  }

  /**
   * Selects a column from the permit of a job's first or last unsuccessful attempt, depending on
   * the {@code order} argument.
   */
  private static <T> Field<T> ofFailedAttempt(Field<T> column, SortField<?> order) {
    return field(
        select(column)
            .from(PERMIT)
            .where(isSameJob(PERMIT, UNFINISHED_WORK))
            .and(PERMIT.CODE.isNotNull())
            .orderBy(order)
            .limit(inline(1)));
  }

  public static WorkCount read(Row row) {
    Duration age = row.get(AGE);
    Duration failingFor = row.get(FAILING_FOR);
    WorkStatus status = Enums.of(WorkStatus.class, row.get(STATUS));
    return new WorkCount(
        row.get(CONTRACT.NAME),
        status,
        Optional.ofNullable(row.get(CODE)),
        Enums.of(Effect.class, row.get(EFFECT)),
        row.get(ROW_COUNT),
        age.isNegative() ? Duration.ZERO : age,
        status == WorkStatus.RETRYING && failingFor != null ? failingFor : Duration.ZERO);
  }

  /** Combines two counts with the same contract, status, code and effect. */
  public static WorkCount add(WorkCount first, WorkCount second) {
    Duration age = Collections.max(List.of(first.age(), second.age()));
    Duration failingFor = Collections.max(List.of(first.failingFor(), second.failingFor()));
    return new WorkCount(
        first.contract(),
        first.status(),
        first.code(),
        first.effect(),
        first.count() + second.count(),
        age,
        failingFor);
  }
}
