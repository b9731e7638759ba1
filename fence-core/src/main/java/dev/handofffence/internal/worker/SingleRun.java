package dev.handofffence.internal.worker;

import dev.handofffence.CancellationToken;
import dev.handofffence.Problem;
import dev.handofffence.internal.jdbc.FailureKind;
import dev.handofffence.internal.jdbc.StoreConnection;
import dev.handofffence.internal.jdbc.UnusableStoreException;
import dev.handofffence.internal.queue.Scheduler;
import dev.handofffence.internal.sql.SqlFailure;
import dev.handofffence.internal.thread.Threads;
import dev.handofffence.internal.worker.Claimer.ClaimStatus;
import java.sql.SQLException;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Implements {@code runOnce}. Each call uses its own {@link Engine}. Thread-safe. */
final class SingleRun {

  private static final Logger LOG = LoggerFactory.getLogger(SingleRun.class);

  private static final Duration STOP_TIMEOUT = Duration.ofSeconds(5);

  private final WorkerContext context;

  /** Carries the round-robin position to the next run. Null while a run is using it. */
  private final AtomicReference<@Nullable FairScheduler> scheduler = new AtomicReference<>();

  SingleRun(WorkerContext context) {
    this.context = context;
  }

  RunStats run(int maxJobs, Duration maxTime, CancellationToken cancellation) {
    RunStats stats = runAttempts(maxJobs, maxTime, cancellation);
    if (!stats.isStopped() && context.config().contracts().hasReconcilers()) {
      reconcile(maxJobs, maxTime, cancellation, stats);
    }
    if (!stats.isStopped() && context.config().contracts().completionHandlers() > 0) {
      runCompletionCallbacks(maxTime, cancellation, stats);
    }
    return stats;
  }

  private RunStats runAttempts(int maxJobs, Duration maxTime, CancellationToken cancellation) {
    FairScheduler previous = scheduler.getAndSet(null);
    FairScheduler current = previous == null ? new FairScheduler(System::nanoTime) : previous;
    Engine engine = new Engine(context, false, partition -> {}, () -> {});
    CancellationToken.Registration registration = cancellation.onCancel(engine::cancelAll);
    try {
      claimAll(new Claimer(engine, current), engine, maxJobs, maxTime, cancellation);
    } catch (SQLException | UnusableStoreException e) {
      engine.stats().stopped(problemOf("runOnce", e));
    } finally {
      scheduler.set(current);
      engine.stats().open().awaitNone();
      registration.close();
      engine.rollups().flush(engine.connections().main());
      engine.endClaiming();
      engine.stop(STOP_TIMEOUT);
    }
    return engine.stats();
  }

  private static void claimAll(
      Claimer claimer, Engine engine, int maxJobs, Duration maxTime, CancellationToken cancellation)
      throws SQLException {
    long deadline = System.nanoTime() + maxTime.toNanos();
    engine.open();
    if (shouldContinue(engine, cancellation, deadline) && claimer.findSchedules()) {
      fireSchedules(engine, () -> shouldContinue(engine, cancellation, deadline));
    }
    ClaimStatus status = ClaimStatus.WORK;
    for (int remaining = maxJobs;
        remaining > 0
            && status != ClaimStatus.NOTHING
            && shouldContinue(engine, cancellation, deadline);
        remaining = maxJobs - engine.stats().claimed()) {
      status = claimer.claim(remaining);
      if (status == ClaimStatus.NO_CAPACITY) {
        claimer.awaitCapacity();
      } else if (status == ClaimStatus.NOTHING && claimer.awaitOwnAttempts()) {
        status = ClaimStatus.WORK;
      }
    }
    if (status == ClaimStatus.NOTHING && engine.stats().claimed() == 0) {
      // Neither a claim nor a heartbeat has checked for a failover.
      engine
          .runtime()
          .inOneRoundTrip(
              connection -> {
                WorkerSql.checkServer(connection, engine.context().leases().server());
                return true;
              });
    }
  }

  private static void fireSchedules(Engine engine, BooleanSupplier proceed) throws SQLException {
    Scheduler schedules = engine.context().config().scheduler();
    schedules.declare(engine.runtime());
    Duration delay;
    do {
      delay = schedules.fireDue(engine.dispatcher(), engine.runtime(), proceed);
    } while (delay.isZero());
  }

  private static boolean shouldContinue(
      Engine engine, CancellationToken cancellation, long deadline) {
    engine.issue().ifPresent(issue -> engine.stats().stopped(issue.problem()));
    return !engine.stats().isStopped()
        && !cancellation.isCancelled()
        && deadline - System.nanoTime() > 0;
  }

  private void reconcile(
      int maxJobs, Duration maxTime, CancellationToken cancellation, RunStats stats) {
    try {
      new ReconciliationRun(context, context.reconciliations(), cancellation, () -> true, stats)
          .start(new StoreConnection(context.config().dispatcherDataSource()), maxJobs, maxTime);
    } catch (SQLException | UnusableStoreException e) {
      stats.stopped(problemOf("Reconciliation", e));
    } finally {
      stats.open().awaitNone();
    }
  }

  private void runCompletionCallbacks(
      Duration maxTime, CancellationToken cancellation, RunStats stats) {
    long deadline = System.nanoTime() + maxTime.toNanos();
    CompletionLoop completions =
        new CompletionLoop(
            context,
            new StoreConnection(context.config().runtimeDataSource()),
            new StoreConnection(context.config().dispatcherDataSource()),
            () -> !cancellation.isCancelled() && deadline - System.nanoTime() > 0,
            Threads.pool("callback"));
    try {
      completions.deliverAll();
    } catch (SQLException | UnusableStoreException e) {
      stats.stopped(problemOf("Running completion callbacks", e));
    }
  }

  /** Maps a database outage or mismatch to a problem, and rethrows any other SQL error. */
  private static Problem problemOf(String operation, Exception failure) {
    if (failure instanceof SQLException sql && FailureKind.of(sql) == FailureKind.OTHER) {
      throw SqlFailure.ofStatement(operation, sql);
    }
    HealthIssue issue = HealthIssue.of(failure);
    LOG.warn("{} stopped: {}", operation, issue.text());
    return issue.problem();
  }
}
