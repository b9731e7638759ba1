package dev.handofffence.internal.worker;

import dev.handofffence.CancellationToken;
import dev.handofffence.internal.jdbc.StoreConnection;
import dev.handofffence.internal.operator.Reconciliations;
import dev.handofffence.internal.thread.Backoff;
import java.sql.SQLException;
import java.time.Duration;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/** Runs reconciliation on its own thread, so that a slow provider cannot delay claims. */
final class ReconciliationLoop {

  private static final int MAX_JOBS = 1_000;
  private static final Duration MAX_TIME = Duration.ofSeconds(10);

  private static final long RECHECK_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final WorkerContext context;
  private final StoreConnection dispatcher;
  private final Reconciliations reconciliations;
  private final BooleanSupplier mayReconcile;
  private final CancellationToken stop;
  private final RunStats stats = new RunStats();
  private final Loop loop = new Loop("reconciler", "Reconciling jobs", this::iterate, () -> {});
  private final Backoff pollBackoff =
      new Backoff(Duration.ofSeconds(1), Duration.ofSeconds(15), new SplittableRandom());

  ReconciliationLoop(
      WorkerContext context,
      StoreConnection dispatcher,
      BooleanSupplier mayReconcile,
      CancellationToken stop) {
    this.context = context;
    this.dispatcher = dispatcher;
    this.reconciliations = context.reconciliations();
    this.mayReconcile = mayReconcile;
    this.stop = stop;
  }

  /** Starts the thread if any contract has a reconciler. */
  void start() {
    if (context.config().contracts().hasReconcilers()) {
      loop.start();
    }
  }

  Loop loop() {
    return loop;
  }

  /** Returns the count of running reconcilers. */
  OpenCount open() {
    return stats.open();
  }

  private long iterate() throws SQLException {
    if (!mayReconcile.getAsBoolean()) {
      return RECHECK_NANOS;
    }
    int callsBefore = stats.reconcilerCalls();
    new ReconciliationRun(context, reconciliations, stop, mayReconcile, stats)
        .start(dispatcher, MAX_JOBS, MAX_TIME);
    if (stats.reconcilerCalls() != callsBefore) {
      pollBackoff.reset();
    }
    return pollBackoff.next();
  }
}
