package dev.handofffence.internal.schedule;

import static dev.handofffence.generated.Tables.SCHEDULE;

import dev.handofffence.Problem;
import dev.handofffence.Schedule;
import dev.handofffence.WorkContract;
import dev.handofffence.internal.enqueue.NewWork;
import dev.handofffence.internal.enqueue.QueueContext;
import dev.handofffence.internal.log.Failures;
import dev.handofffence.internal.sql.Binds;
import dev.handofffence.internal.sql.RoundTrip;
import dev.handofffence.internal.sql.Row;
import dev.handofffence.internal.sql.Script;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates or replaces a schedule. If the timing changes, the due runs of the old definition are
 * fired first, because their times can no longer be calculated afterward.
 *
 * @param contracts the contracts that are available for firing the old definition, by name
 */
public record ScheduleWriter(
    QueueContext context, Connection transaction, Map<String, WorkContract<?, ?>> contracts) {
  private static final Logger LOG = LoggerFactory.getLogger(ScheduleWriter.class);

  /**
   * The result of storing a schedule.
   *
   * @param at the schedule's {@code saved_at}
   * @param jobs the jobs that were enqueued for the old definition
   */
  public record Saved(Instant at, List<NewWork> jobs) {}

  /** Stores a new definition. {@code declared} is true if it is from a worker's configuration. */
  public Saved save(Schedule schedule, NewWork template, boolean declared) throws SQLException {
    List<NewWork> jobs = fireOldDefinition(template.scope(), schedule);
    return new Saved(ScheduleSql.save(transaction, schedule, template, declared, null), jobs);
  }

  /**
   * Stores a declaration again if the schedule is missing or has an older definition, as it can
   * after a failover. A newer definition is kept, because it may come from a newer version of the
   * application.
   *
   * @param savedAt when the declaration was first stored
   */
  Saved redeclare(Schedule schedule, NewWork template, Instant savedAt) throws SQLException {
    Optional<Instant> stored = ScheduleSql.lock(transaction, template.scope(), schedule.name());
    if (stored.isPresent() && !stored.get().isBefore(savedAt)) {
      return new Saved(savedAt, List.of());
    }
    List<NewWork> jobs = fireOldDefinition(template.scope(), schedule);
    return new Saved(ScheduleSql.save(transaction, schedule, template, true, savedAt), jobs);
  }

  /**
   * Fires batches of runs until no run is due. A broken definition causes no exception, so that the
   * application can still replace it.
   *
   * <p>More runs can become due meanwhile. They are fired only while the backlog shrinks, so that
   * the loop ends even if firing a run takes longer than the schedule's interval.
   */
  private List<NewWork> fireOldDefinition(String scope, Schedule replacement) throws SQLException {
    List<NewWork> jobs = new ArrayList<>();
    Instant startedAt = null;
    Instant lastActiveAt = null;
    Duration previousLag = Duration.ZERO;
    while (true) {
      Optional<Row> due = FiringSql.lockBeforeTimingChange(transaction, scope, replacement);
      if (due.isEmpty()) {
        return jobs;
      }
      Row old = due.get();
      Instant runAt = old.get(SCHEDULE.NEXT_AT);
      Duration lag = Duration.between(runAt, old.get(FiringSql.NOW));
      if (startedAt == null) {
        startedAt = old.get(FiringSql.NOW);
        lastActiveAt = old.get(FiringSql.LAST_ACTIVE_AT);
      } else if (runAt.isAfter(startedAt) && lag.compareTo(previousLag) >= 0) {
        reportSkippedRuns(old, "runs become due faster than they are fired");
        return jobs;
      }
      previousLag = lag;
      WorkContract<?, ?> contract = contracts.get(old.get(SCHEDULE.CONTRACT_NAME));
      if (contract == null) {
        reportSkippedRuns(old, "the new definition has a different contract");
        return jobs;
      }
      try {
        jobs.addAll(new Firing(context, transaction, old, contract, lastActiveAt).runOrThrow());
      } catch (RuntimeException | LinkageError e) {
        reportSkippedRuns(old, Failures.describe(e));
        return jobs;
      }
    }
  }

  /**
   * Logs a warning and counts the due runs as skipped. The oldest due run is not counted, because
   * it stays in the schedule's row and fires with the new definition.
   */
  private void reportSkippedRuns(Row old, String cause) throws SQLException {
    LOG.warn(
        "{}: a schedule of contract {} is being replaced, but its runs since {} cannot be"
            + " enqueued ({}); all but the oldest are skipped",
        Problem.SCHEDULE_FAILED.code(),
        old.get(SCHEDULE.CONTRACT_NAME),
        old.get(SCHEDULE.NEXT_AT),
        cause);
    Function<Instant, PlannedRun> nextRunAfter;
    try {
      nextRunAfter = Firing.nextRunAfter(old);
    } catch (RuntimeException e) {
      return; // The old expression cannot be parsed, so the number of runs is unknown.
    }
    Binds binds = FiringSql.target(old);
    Instant now = old.get(FiringSql.NOW);
    Instant runAt = nextRunAfter.apply(old.get(SCHEDULE.NEXT_AT)).at();
    int skipped = 0;
    while (!runAt.isAfter(now)) {
      skipped++;
      binds.set(FiringSql.PLANNED_AT, runAt);
      runAt = nextRunAfter.apply(runAt).at();
    }
    if (skipped > 0) {
      RoundTrip.execute(
          transaction, Script.of(FiringSql.RECORD_SKIPPED), binds.set(FiringSql.SKIPPED, skipped));
    }
  }
}
