package dev.handofffence.internal.worker;

import dev.handofffence.CancellationToken;
import dev.handofffence.internal.jdbc.StoreConnection;
import dev.handofffence.internal.log.Failures;
import dev.handofffence.internal.operator.AmbiguousWork;
import dev.handofffence.internal.operator.ReconciliationWriter;
import dev.handofffence.internal.operator.Reconciliations;
import dev.handofffence.internal.operator.Reconciliations.Due;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One bounded pass over suspended Work: finds what is due to be asked about, puts it off for all
 * other workers, and hands it to its reconciler. For one thread.
 */
final class ReconciliationRun {

  private static final Logger LOG = LoggerFactory.getLogger(ReconciliationRun.class);

  private static final int BATCH = 50;
  private static final long ROOM_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

  private final WorkerContext parts;
  private final Reconciliations store;
  private final CancellationToken cancellation;
  private final BooleanSupplier mayAsk;

  private final ReconciliationWriter answers;
  private final Set<Due> tried = new HashSet<>();
  private final RunStats tally;
  private long endsAt;
  private int left;

  /**
   * Begins nothing yet.
   *
   * @param store remembers which scope's turn it is
   * @param cancellation ends the pass and fires the tokens of the reconcilers
   * @param mayAsk ends the pass alone, when it says false
   * @param tally counts the reconcilers that have not returned
   */
  ReconciliationRun(
      WorkerContext parts,
      Reconciliations store,
      CancellationToken cancellation,
      BooleanSupplier mayAsk,
      RunStats tally) {
    this.parts = parts;
    this.store = store;
    this.cancellation = cancellation;
    this.mayAsk = mayAsk;
    this.tally = tally;
    this.answers =
        new ReconciliationWriter(parts.options().store(), parts.options().runtimeDataSource());
  }

  /** Asks about what is due; answers may come later. */
  void start(int maxJobs, Duration maxTime) throws SQLException {
    left = maxJobs;
    endsAt = System.nanoTime() + maxTime.toNanos();
    WorkerConfig options = parts.options();
    try (StoreConnection dispatcher = new StoreConnection(options.dispatcherDataSource());
        StoreConnection runtime = new StoreConnection(options.runtimeDataSource())) {
      boolean found = true;
      while (found && goesOn()) {
        found = round(dispatcher, runtime);
      }
    }
  }

  /** Returns whether anything was found that this pass had not tried. */
  private boolean round(StoreConnection dispatcher, StoreConnection runtime) throws SQLException {
    List<Due> found = dispatcher.inOneRoundTrip(c -> store.find(c, BATCH));
    dispatcher.close(); // the next connection may be the last one of the same pool
    boolean isNew = false;
    for (Due due : found) {
      if (tried.add(due)) {
        isNew = true;
        awaitPlace();
        if (goesOn() && !isBusy(due)) {
          take(due, runtime);
        }
      }
    }
    runtime.close();
    return isNew;
  }

  /** An executor that still runs could bring about what its provider denies now. */
  private boolean isBusy(Due due) {
    return parts.questions().isOpen(due.workId()) || parts.attempts().has(due.workId());
  }

  private void awaitPlace() {
    while (goesOn() && parts.questions().awaitPlaces(ROOM_NANOS) == 0) {
      // looks again at whether the pass goes on
    }
  }

  private void take(Due due, StoreConnection runtime) throws SQLException {
    Optional<AmbiguousWork> taken = runtime.inOneRoundTrip(c -> store.claim(c, due));
    if (taken.isPresent()) {
      ask(taken.get());
    }
  }

  private void ask(AmbiguousWork work) {
    Registration<?, ?> contract =
        parts.options().contracts().find(work.contractName(), work.contractVersion());
    if (contract != null) {
      left--;
      tally.open().begin();
      parts.questions().begin(work.workId(), contract.definition().leaseDuration().toNanos());
      execute(work, new ReconcilerCall(answers, work, contract, tally));
    }
  }

  /** The executor is the application's: it may throw anything, also after it has begun. */
  private void execute(AmbiguousWork work, ReconcilerCall call) {
    AtomicBoolean begun = new AtomicBoolean();
    try {
      parts
          .executor()
          .execute(
              () -> {
                if (begun.compareAndSet(false, true)) {
                  try {
                    call.run(cancellation);
                  } finally {
                    end(work);
                  }
                }
              });
    } catch (Throwable e) { // no thread could be started, or the executor refused
      LOG.warn("Work {}: the executor threw {}", work.workId(), Failures.describe(e));
      if (begun.compareAndSet(false, true)) {
        end(work);
      }
    }
  }

  private void end(AmbiguousWork work) {
    parts.questions().end(work.workId());
    tally.open().end();
  }

  private boolean goesOn() {
    return left > 0
        && endsAt - System.nanoTime() > 0
        && mayAsk.getAsBoolean()
        && !cancellation.isCancelled();
  }
}
