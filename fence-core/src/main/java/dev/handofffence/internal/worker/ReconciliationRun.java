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
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Claims suspended jobs that are due for reconciliation and submits them to their reconcilers. Not
 * thread-safe.
 */
final class ReconciliationRun {

  private static final Logger LOG = LoggerFactory.getLogger(ReconciliationRun.class);

  private static final int BATCH_SIZE = 50;

  private final WorkerContext context;
  private final Reconciliations reconciliations;
  private final CancellationToken cancellation;
  private final BooleanSupplier mayReconcile;

  private final ReconciliationWriter writer;
  private final Set<Due> tried = new HashSet<>();
  private final RunStats stats;
  private long deadline;
  private int remainingJobs;

  /**
   * Creates a run without starting it.
   *
   * @param cancellation stops the run and cancels running reconcilers
   * @param mayReconcile stops the run when false, without canceling reconcilers
   */
  ReconciliationRun(
      WorkerContext context,
      Reconciliations reconciliations,
      CancellationToken cancellation,
      BooleanSupplier mayReconcile,
      RunStats stats) {
    this.context = context;
    this.reconciliations = reconciliations;
    this.cancellation = cancellation;
    this.mayReconcile = mayReconcile;
    this.stats = stats;
    this.writer =
        new ReconciliationWriter(context.config().store(), context.config().runtimeDataSource());
  }

  /** Submits due jobs. Does not wait for the last reconcilers to return. */
  void start(StoreConnection dispatcher, int maxJobs, Duration maxTime) throws SQLException {
    remainingJobs = maxJobs;
    deadline = System.nanoTime() + maxTime.toNanos();
    try (StoreConnection runtime = new StoreConnection(context.config().runtimeDataSource())) {
      boolean found = true;
      while (found && shouldContinue()) {
        found = processBatch(dispatcher, runtime);
      }
    }
  }

  /** Processes one batch. Returns whether it contained a job that this run had not tried. */
  private boolean processBatch(StoreConnection dispatcher, StoreConnection runtime)
      throws SQLException {
    List<Due> found = dispatcher.borrow(c -> reconciliations.find(c, BATCH_SIZE));
    List<Due> untried = found.stream().filter(due -> !tried.contains(due)).toList();
    int triedBefore = tried.size();
    for (Due due : untried) {
      if (isBusy(due)) {
        tried.add(due);
      } else if (shouldContinue()
          && context.activeReconciliations().awaitSlot(due)
          && shouldContinue()) {
        tried.add(due);
        claim(due, runtime);
      }
    }
    runtime.close();
    if (!untried.isEmpty() && tried.size() == triedBefore) {
      context.activeReconciliations().awaitAny();
    }
    return !untried.isEmpty();
  }

  /** A running executor could still cause the effect after the provider has reported none. */
  private boolean isBusy(Due due) {
    return context.activeReconciliations().isOpen(due.workId())
        || context.attempts().has(due.workId());
  }

  private void claim(Due due, StoreConnection runtime) throws SQLException {
    Optional<AmbiguousWork> claimed = runtime.inOneRoundTrip(c -> reconciliations.claim(c, due));
    if (claimed.isPresent()) {
      submit(due, claimed.get());
    }
  }

  private void submit(Due due, AmbiguousWork work) {
    Registration<?, ?> registration =
        context.config().contracts().find(work.contractName(), work.contractVersion());
    if (registration != null) {
      remainingJobs--;
      stats.open().begin();
      context
          .activeReconciliations()
          .begin(due, registration.definition().leaseDuration().toNanos());
      execute(work, new ReconcilerCall(context, writer, work, registration, stats));
    }
  }

  /** An application's thread pool can throw anything, even after it has started the task. */
  private void execute(AmbiguousWork work, ReconcilerCall call) {
    AtomicBoolean started = new AtomicBoolean();
    try {
      context
          .executor()
          .execute(
              () -> {
                if (started.compareAndSet(false, true)) {
                  try {
                    call.run(cancellation);
                  } finally {
                    end(work);
                  }
                }
              });
    } catch (Throwable e) { // rejected, or thread creation failed
      LOG.warn(
          "Job {}: the thread pool threw {}",
          work.workId(),
          Failures.describe(e),
          context.config().redact(e).throwable());
      if (started.compareAndSet(false, true)) {
        end(work);
      }
    }
  }

  private void end(AmbiguousWork work) {
    context.activeReconciliations().end(work.workId());
    stats.open().end();
  }

  private boolean shouldContinue() {
    return remainingJobs > 0
        && deadline - System.nanoTime() > 0
        && mayReconcile.getAsBoolean()
        && !cancellation.isCancelled();
  }
}
