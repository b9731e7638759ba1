package dev.handofffence.internal.worker;

import dev.handofffence.CancellationToken;
import dev.handofffence.Problem;
import dev.handofffence.internal.jdbc.FailureKind;
import dev.handofffence.internal.jdbc.UnusableStoreException;
import dev.handofffence.internal.sql.SqlFailure;
import dev.handofffence.internal.worker.Claimer.Found;
import java.sql.SQLException;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs single passes on the caller's thread, each with an engine of its own. */
final class SingleRun {

  private static final Logger LOG = LoggerFactory.getLogger(SingleRun.class);

  private static final Duration LONGEST_END = Duration.ofSeconds(5);

  /** A pass waits for listeners as it waits for executors. */
  private static final Duration FOREVER = Duration.ofDays(365);

  private final WorkerContext parts;

  /** Each pass goes on with the turns of the one before it, unless that still runs. */
  private final AtomicReference<@Nullable FairScheduler> turns = new AtomicReference<>();

  SingleRun(WorkerContext parts) {
    this.parts = parts;
  }

  RunStats run(int maxJobs, Duration maxTime, CancellationToken cancellation) {
    RunStats tally = runAttempts(maxJobs, maxTime, cancellation);
    if (!tally.isStopped() && parts.options().contracts().hasReconcilers()) {
      reconcile(maxJobs, maxTime, cancellation, tally);
    }
    if (!tally.isStopped()) {
      runCompletionCallbacks(maxTime, cancellation, tally);
    }
    return tally;
  }

  private RunStats runAttempts(int maxJobs, Duration maxTime, CancellationToken cancellation) {
    FairScheduler last = turns.getAndSet(null);
    FairScheduler own = last == null ? new FairScheduler(System::nanoTime) : last;
    Engine engine = new Engine(parts, false, () -> {}, () -> {});
    CancellationToken.Registration registration = cancellation.onCancel(engine::cancelAll);
    try {
      takeAll(new Claimer(engine, own), engine, maxJobs, maxTime, cancellation);
    } catch (SQLException | UnusableStoreException e) {
      engine.tally().stopped(problemOf("A pass of the pump", e));
    } finally {
      turns.set(own);
      engine.tally().open().awaitNone();
      registration.close();
      engine.endTaking();
      engine.stop(LONGEST_END);
    }
    return engine.tally();
  }

  private static void takeAll(
      Claimer taker, Engine engine, int maxJobs, Duration maxTime, CancellationToken cancellation)
      throws SQLException {
    long endsAt = System.nanoTime() + maxTime.toNanos();
    engine.open();
    Found found = Found.WORK;
    for (int left = maxJobs;
        left > 0 && found != Found.NOTHING && goesOn(engine, cancellation, endsAt);
        left = maxJobs - engine.tally().claimed()) {
      found = taker.claim(left);
      if (found == Found.NO_ROOM) {
        taker.awaitRoom();
      }
    }
  }

  private static boolean goesOn(Engine engine, CancellationToken cancellation, long endsAt) {
    engine.trouble().ifPresent(trouble -> engine.tally().stopped(trouble.problem()));
    return !engine.tally().isStopped()
        && !cancellation.isCancelled()
        && endsAt - System.nanoTime() > 0;
  }

  private void reconcile(
      int maxJobs, Duration maxTime, CancellationToken cancellation, RunStats tally) {
    try {
      new ReconciliationRun(parts, parts.reconciliations(), cancellation, () -> true, tally)
          .start(maxJobs, maxTime);
    } catch (SQLException | UnusableStoreException e) {
      tally.stopped(problemOf("Reconciliation", e));
    } finally {
      tally.open().awaitNone();
    }
  }

  private void runCompletionCallbacks(
      Duration maxTime, CancellationToken cancellation, RunStats tally) {
    long endsAt = System.nanoTime() + maxTime.toNanos();
    CompletionLoop notices =
        new CompletionLoop(
            parts,
            () -> !cancellation.isCancelled() && endsAt - System.nanoTime() > 0,
            Runnable::run,
            FOREVER);
    try {
      notices.tellRest();
    } catch (SQLException | UnusableStoreException e) {
      tally.stopped(problemOf("Running completion callbacks", e));
    } finally {
      notices.end();
    }
  }

  /** A failure that is none of the store's condition is the caller's to see. */
  private static Problem problemOf(String operation, Exception failure) {
    if (failure instanceof SQLException sql && FailureKind.of(sql) == FailureKind.OTHER) {
      throw SqlFailure.ofStatement(operation, sql);
    }
    HealthIssue trouble = HealthIssue.of(failure);
    LOG.warn("{} stops: {}", operation, trouble.text());
    return trouble.problem();
  }
}
