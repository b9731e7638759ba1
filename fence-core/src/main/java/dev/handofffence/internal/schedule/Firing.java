package dev.handofffence.internal.schedule;

import static dev.handofffence.generated.Tables.SCHEDULE;

import dev.handofffence.Problem;
import dev.handofffence.Schedule;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkRequest;
import dev.handofffence.internal.enqueue.NewWork;
import dev.handofffence.internal.enqueue.QueueContext;
import dev.handofffence.internal.lifecycle.Cause;
import dev.handofffence.internal.lifecycle.JobKey;
import dev.handofffence.internal.lifecycle.Jobs;
import dev.handofffence.internal.log.ApplicationError;
import dev.handofffence.internal.log.Failures;
import dev.handofffence.internal.sql.Binds;
import dev.handofffence.internal.sql.NamedSavepoint;
import dev.handofffence.internal.sql.RoundTrip;
import dev.handofffence.internal.sql.Row;
import dev.handofffence.internal.sql.Script;
import dev.handofffence.internal.sql.Statement;
import dev.handofffence.internal.store.WorkReader;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Fires one schedule: enqueues a job for each due run and stores the time of the next run.
 *
 * @param schedule the schedule's row, which this transaction has locked
 * @param lastActiveAt null unless a timing change fires the schedule. In that case, the {@link
 *     FiringSql#LAST_ACTIVE_AT} before the change.
 */
record Firing(
    QueueContext context,
    Connection transaction,
    Row schedule,
    WorkContract<?, ?> contract,
    @Nullable Instant lastActiveAt) {
  private static final Logger LOG = LoggerFactory.getLogger(Firing.class);
  private static final NamedSavepoint SAVEPOINT = NamedSavepoint.of("durable_firing");

  /**
   * Fires the schedule and returns the new jobs. If firing fails, for example because the payload
   * cannot be decoded, this method rolls back its writes and records the error. The schedule is
   * fired again later.
   */
  List<NewWork> run() throws SQLException {
    try {
      return runOrThrow();
    } catch (RuntimeException | LinkageError e) {
      String error = Failures.describe(e);
      LOG.warn(
          "{}: a schedule of contract {} failed with {}; see `fence schedule list`",
          Problem.SCHEDULE_FAILED.code(),
          contract.name(),
          error,
          ApplicationError.of(e, context.redactor()).throwable());
      String message = Problem.SCHEDULE_FAILED.code() + ": " + error;
      execute(FiringSql.target(schedule).set(FiringSql.ERROR, message), FiringSql.POSTPONE);
      return List.of();
    }
  }

  /** Fires the schedule and returns the new jobs. On failure, rolls back its changes and throws. */
  List<NewWork> runOrThrow() throws SQLException {
    return SAVEPOINT.run(transaction, this::fire);
  }

  /** Returns a function that finds a stored schedule's first run after an instant. */
  static Function<Instant, PlannedRun> nextRunAfter(Row schedule) {
    Recurrence recurrence =
        Recurrence.of(
            schedule.get(SCHEDULE.EXPRESSION),
            schedule.get(SCHEDULE.ZONE),
            schedule.get(SCHEDULE.STARTS_AT));
    Instant changedAt = schedule.get(SCHEDULE.CHANGED_AT);
    // A changed schedule has no new runs before the time of the change.
    return after -> recurrence.next(after.isBefore(changedAt) ? changedAt : after);
  }

  private List<NewWork> fire() throws SQLException {
    FiringPlan plan = plan();
    List<NewWork> jobs = new ArrayList<>();
    String scope = schedule.get(FiringSql.SCOPE_ID);
    Binds binds = FiringSql.target(schedule);
    for (PlannedRun run : plan.enqueued()) {
      Optional<NewWork> job =
          context.enqueuer().enqueueRun(transaction, scope, request(contract, run));
      if (job.isPresent()) {
        binds
            .set(FiringSql.WORK_ID, job.get().id())
            .set(FiringSql.PLANNED_AT, run.at())
            .set(FiringSql.SINCE, lastActiveAt == null ? run.at() : lastActiveAt);
        Script record = Script.of(FiringSql.MAY_BE_REPEATED, FiringSql.RECORD_RUN);
        for (Row times :
            RoundTrip.execute(transaction, record, binds).of(FiringSql.MAY_BE_REPEATED)) {
          addLosses(job.get(), times);
        }
        jobs.add(job.get());
      }
    }
    advance(plan.next(), plan.skipped());
    return jobs;
  }

  private void addLosses(NewWork job, Row times) throws SQLException {
    JobKey key = JobKey.of(schedule.get(SCHEDULE.SCOPE_KEY), job.id());
    Cause planned =
        new Cause.Planned(
            times.get(FiringSql.RUN_TIME), times.get(FiringSql.LOSSES_SINCE), lastActiveAt != null);
    Jobs.apply(transaction, Jobs.lock(transaction, key).orElseThrow(), planned);
  }

  private void advance(PlannedRun next, List<PlannedRun> skipped) throws SQLException {
    Binds binds =
        FiringSql.target(schedule)
            .set(ScheduleSql.NEXT_AT, next.at())
            .set(ScheduleSql.NEXT_LABEL, next.label());
    if (skipped.isEmpty()) {
      execute(binds, FiringSql.ADVANCE);
    } else {
      Instant lastSkippedAt = skipped.get(skipped.size() - 1).at();
      binds.set(FiringSql.SKIPPED, skipped.size()).set(FiringSql.PLANNED_AT, lastSkippedAt);
      execute(binds, FiringSql.ADVANCE, FiringSql.RECORD_SKIPPED);
    }
  }

  private void execute(Binds binds, Statement... statements) throws SQLException {
    RoundTrip.execute(transaction, Script.of(statements), binds);
  }

  /** Decides which due runs to enqueue and which to skip. */
  private FiringPlan plan() throws SQLException {
    boolean overlaps =
        Schedule.Overlap.valueOf(schedule.get(SCHEDULE.OVERLAP)) == Schedule.Overlap.SKIP
            && RoundTrip.query(transaction, FiringSql.CHECK_LAST_JOB, FiringSql.target(schedule))
                .single()
                .get(FiringSql.HAS_UNFINISHED_JOB);
    return FiringPlan.of(
        new PlannedRun(schedule.get(SCHEDULE.NEXT_AT), schedule.get(SCHEDULE.NEXT_LABEL)),
        nextRunAfter(schedule),
        schedule.get(FiringSql.NOW),
        Schedule.CatchUp.valueOf(schedule.get(SCHEDULE.CATCH_UP)),
        schedule.get(SCHEDULE.PAUSED) || overlaps);
  }

  /**
   * Builds the request for a run. The stored payload is decoded and encoded again, so that the job
   * gets the contract's current version and policies.
   */
  private <P> WorkRequest<P, ?> request(WorkContract<P, ?> current, PlannedRun run) {
    P payload =
        WorkReader.payload(
            current,
            schedule.get(SCHEDULE.CONTRACT_VERSION),
            schedule.get(SCHEDULE.PAYLOAD_FORMAT),
            schedule.get(SCHEDULE.PAYLOAD));
    return context
        .listener()
        .beforeEnqueue(
            current
                .request(schedule.get(SCHEDULE.NAME) + "@" + run.label(), payload)
                .header(Schedule.PLANNED_TIME_HEADER, run.at().toString()));
  }
}
