package dev.handofffence.internal.worker;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.CancellationToken;
import dev.handofffence.ProviderSafety;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkDefinition;
import dev.handofffence.fixture.Store;
import dev.handofffence.internal.attempt.Attempt;
import dev.handofffence.internal.attempt.AttemptTracker;
import dev.handofffence.internal.attempt.CompletionSink;
import dev.handofffence.internal.attempt.ConnectionSlots;
import dev.handofffence.internal.attempt.ExecutorSlots;
import dev.handofffence.internal.claim.ClaimedWork;
import dev.handofffence.internal.claim.FlowWaits;
import dev.handofffence.internal.claim.Partition;
import dev.handofffence.internal.claim.PartitionCursor;
import dev.handofffence.internal.dispatch.HandlerManifest;
import dev.handofffence.internal.dispatch.JobDispatcher;
import dev.handofffence.internal.loop.LoopContext;
import dev.handofffence.internal.loop.WorkerConfig;
import dev.handofffence.internal.reconcile.ReconciliationPoller;
import dev.handofffence.internal.store.ScopeKey;
import dev.handofffence.worker.Worker;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.UUID;

/**
 * The parts of a worker for one contract. No loop runs until the test calls {@link
 * AttemptTracker#open}.
 */
public final class WorkerParts implements AutoCloseable {

  public static final Duration LEASE = Duration.ofHours(1);

  public final WorkerConfig config;
  public final LoopContext loops;
  public final ExecutorSlots slots;
  public final ConnectionSlots connectionSlots;
  public final HandlerManifest handlers;
  public final FlowWaits waits;
  public final AttemptTracker tracker;

  private final Store store;
  private final WorkDefinition<String, String> definition;
  private final Assembly assembly;

  /** Assembles the parts as {@code runOnce} does. */
  public WorkerParts(
      Store store, WorkDefinition<String, String> definition, Worker.Builder builder) {
    this(store, definition, builder, /* isBackground= */ false);
  }

  public WorkerParts(
      Store store,
      WorkDefinition<String, String> definition,
      Worker.Builder builder,
      boolean isBackground) {
    WorkerContext context = ((WorkerBuilder) builder.register(definition)).context();
    this.store = store;
    this.definition = definition;
    this.assembly = new Assembly(context, isBackground);
    this.config = context.config();
    this.loops = assembly.loops;
    this.slots = context.executorSlots();
    this.connectionSlots = context.connectionSlots();
    this.handlers = context.handlers();
    this.waits = assembly.waits;
    this.tracker = assembly.newTracker(CompletionSink.NONE, () -> {});
  }

  public static WorkerConfig configOf(Worker.Builder builder) {
    return ((WorkerBuilder) builder).context().config();
  }

  public JobDispatcher newDispatcher() {
    return assembly.newDispatcher(tracker, CompletionSink.NONE, assembly.newScheduler());
  }

  public ReconciliationPoller newReconciliationPoller(CancellationToken cancellation) {
    return assembly.newReconciliationPoller(cancellation);
  }

  /** Returns a contract whose limits no test reaches by waiting. */
  public static WorkContract<String, String> contract(ProviderSafety safety) {
    return Store.testContract(safety)
        .timeout(LEASE.multipliedBy(10))
        .leaseDuration(LEASE)
        .sendTimeLimit(LEASE);
  }

  /** Enqueues a job and claims it. */
  public Attempt claim() throws SQLException {
    return claim(Duration.ZERO);
  }

  /** Like {@link #claim()}, but by the worker's clock, the claim has the given age. */
  public Attempt claim(Duration age) throws SQLException {
    return claim(store.enqueue(definition.contract()), age);
  }

  /** Claims a job that is already enqueued. */
  public Attempt claim(UUID work, Duration age) throws SQLException {
    Partition partition =
        new Partition(
            Long.parseLong(store.dispatch(work, "contract_key")),
            ScopeKey.of(Store.SCOPE),
            Short.parseShort(store.dispatch(work, "rank")));
    var cursors = List.of(new PartitionCursor(partition, PartitionCursor.FIRST));
    try (Connection connection = store.runtime().getConnection()) {
      ClaimedWork claimed = loops.leases().claim(connection, cursors, 1, 1).jobs().get(0);
      return tracker.newAttempt(claimed, System.nanoTime() - age.toNanos());
    }
  }

  /** Waits until the outcome of every tracked attempt has been recorded or dropped. */
  public void awaitOutcomes() {
    assertThat(loops.inFlight().awaitIdle(Duration.ofMinutes(5).toNanos())).isTrue();
  }

  @Override
  public void close() {
    tracker.endClaiming();
    tracker.stop(Duration.ofMinutes(5));
  }
}
