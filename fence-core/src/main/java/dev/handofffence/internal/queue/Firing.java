package dev.handofffence.internal.queue;

import static dev.handofffence.generated.Tables.SCHEDULE;

import dev.handofffence.Problem;
import dev.handofffence.Schedule;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkRequest;
import dev.handofffence.internal.log.ApplicationError;
import dev.handofffence.internal.log.Failures;
import dev.handofffence.internal.schedule.FiringPlan;
import dev.handofffence.internal.schedule.PlannedRun;
import dev.handofffence.internal.schedule.Recurrence;
import dev.handofffence.internal.sql.NamedSavepoint;
import dev.handofffence.internal.sql.Row;
import dev.handofffence.internal.store.WorkReader;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Enqueues the due runs of one locked schedule and advances it. */
record Firing(
    QueueContext context, Connection transaction, Row schedule, WorkContract<?, ?> contract) {
  private static final Logger LOG = LoggerFactory.getLogger(Firing.class);
  private static final NamedSavepoint SAVEPOINT = NamedSavepoint.of("durable_firing");

  /** Returns the new jobs. A schedule that fails keeps its runs and does not delay the others. */
  List<NewWork> run() throws SQLException {
    try {
      return SAVEPOINT.run(transaction, this::fire);
    } catch (RuntimeException | LinkageError e) {
      String error = Failures.describe(e);
      LOG.warn(
          "{}: a schedule of contract {} failed with {}; see `fence schedule list`",
          Problem.SCHEDULE_FAILED.code(),
          contract.name(),
          error,
          ApplicationError.of(e, context.redactor()).throwable());
      FiringSql.postpone(transaction, schedule, Problem.SCHEDULE_FAILED.code() + ": " + error);
      return List.of();
    }
  }

  private List<NewWork> fire() throws SQLException {
    FiringPlan plan = plan();
    List<NewWork> jobs = new ArrayList<>();
    for (PlannedRun run : plan.enqueued()) {
      Optional<NewWork> job =
          context
              .enqueuer()
              .enqueueRun(transaction, schedule.get(FiringSql.SCOPE_ID), request(contract, run));
      if (job.isPresent()) {
        FiringSql.recordRun(transaction, schedule, run, job.get().id());
        jobs.add(job.get());
      }
    }
    FiringSql.advance(transaction, schedule, plan);
    return jobs;
  }

  private FiringPlan plan() throws SQLException {
    Recurrence recurrence =
        Recurrence.of(
            schedule.get(SCHEDULE.EXPRESSION),
            schedule.get(SCHEDULE.ZONE),
            schedule.get(SCHEDULE.STARTS_AT));
    Instant changedAt = schedule.get(SCHEDULE.CHANGED_AT);
    boolean overlaps =
        Schedule.Overlap.valueOf(schedule.get(SCHEDULE.OVERLAP)) == Schedule.Overlap.SKIP
            && FiringSql.hasUnfinishedJob(transaction, schedule);
    return FiringPlan.of(
        new PlannedRun(schedule.get(SCHEDULE.NEXT_AT), schedule.get(SCHEDULE.NEXT_LABEL)),
        after -> recurrence.next(after.isBefore(changedAt) ? changedAt : after),
        schedule.get(FiringSql.NOW),
        Schedule.CatchUp.valueOf(schedule.get(SCHEDULE.CATCH_UP)),
        schedule.get(SCHEDULE.PAUSED) || overlaps);
  }

  /** Decodes the payload, so that the job gets the contract's current version and policies. */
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
