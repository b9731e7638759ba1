package dev.handofffence.internal.worker;

import dev.handofffence.CancellationToken;
import dev.handofffence.internal.operator.Reconciliations;
import dev.handofffence.internal.thread.Backoff;
import java.sql.SQLException;
import java.time.Duration;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/**
 * Asks reconcilers for as long as a host takes Work, on a thread of its own: a provider that
 * answers slowly holds up no take.
 */
final class ReconciliationLoop {

  private static final int MAX_JOBS = 1_000;
  private static final Duration MAX_TIME = Duration.ofSeconds(10);

  private static final long SECOND = TimeUnit.SECONDS.toNanos(1);

  private final WorkerContext parts;
  private final Reconciliations store;
  private final BooleanSupplier mayAsk;
  private final CancellationToken stop;
  private final RunStats tally = new RunStats();
  private final Loop loop = new Loop("reconciler", "Reconciling Work", this::step, () -> {});
  private final Backoff polling =
      new Backoff(Duration.ofSeconds(1), Duration.ofSeconds(15), new SplittableRandom());

  ReconciliationLoop(WorkerContext parts, BooleanSupplier mayAsk, CancellationToken stop) {
    this.parts = parts;
    this.store = parts.reconciliations();
    this.mayAsk = mayAsk;
    this.stop = stop;
  }

  /** Starts the thread, where a contract has a reconciler. */
  void start() {
    if (parts.options().contracts().hasReconcilers()) {
      loop.start();
    }
  }

  Loop loop() {
    return loop;
  }

  /** Counts the reconcilers that have not returned. */
  OpenCount open() {
    return tally.open();
  }

  private long step() throws SQLException {
    if (!mayAsk.getAsBoolean()) {
      return SECOND;
    }
    int callsBefore = tally.reconcilerCalls();
    new ReconciliationRun(parts, store, stop, mayAsk, tally).start(MAX_JOBS, MAX_TIME);
    if (tally.reconcilerCalls() != callsBefore) {
      polling.reset();
    }
    return polling.next();
  }
}
