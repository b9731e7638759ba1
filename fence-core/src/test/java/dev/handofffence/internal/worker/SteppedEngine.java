package dev.handofffence.internal.worker;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.ProviderSafety;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkDefinition;
import dev.handofffence.fixture.Store;
import dev.handofffence.internal.claim.ClaimedWork;
import dev.handofffence.internal.claim.Partition;
import dev.handofffence.internal.claim.PartitionCursor;
import dev.handofffence.internal.store.ScopeKey;
import dev.handofffence.worker.Worker;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.UUID;

/**
 * The parts of a worker for one contract. No loop runs until the test calls {@link Engine#open}.
 */
final class SteppedEngine implements AutoCloseable {

  static final Duration LEASE = Duration.ofHours(1);

  final WorkerContext context;
  final Engine engine;

  private final Store store;
  private final WorkDefinition<String, String> definition;

  SteppedEngine(Store store, WorkDefinition<String, String> definition, Worker.Builder builder) {
    this.store = store;
    this.definition = definition;
    this.context = ((WorkerBuilder) builder.register(definition)).context();
    this.engine =
        new Engine(context, /* isBackground= */ false, () -> CompletionSink.NONE, () -> {});
  }

  /** Returns a contract whose limits no test reaches by waiting. */
  static WorkContract<String, String> contract(ProviderSafety safety) {
    return Store.testContract(safety)
        .timeout(LEASE.multipliedBy(10))
        .leaseDuration(LEASE)
        .sendTimeLimit(LEASE);
  }

  /** Enqueues a job and claims it. */
  Attempt claim() throws SQLException {
    return claim(Duration.ZERO);
  }

  /** Like {@link #claim()}, but by the worker's clock, the claim has the given age. */
  Attempt claim(Duration age) throws SQLException {
    UUID work = store.enqueue(definition.contract());
    Partition partition =
        new Partition(
            Long.parseLong(store.dispatch(work, "contract_key")),
            ScopeKey.of(Store.SCOPE),
            Short.parseShort(store.dispatch(work, "rank")));
    var cursors = List.of(new PartitionCursor(partition, PartitionCursor.FIRST));
    try (Connection connection = store.runtime().getConnection()) {
      return attemptOf(context.leases().claim(connection, cursors, 1, 1).jobs().get(0), age);
    }
  }

  private Attempt attemptOf(ClaimedWork work, Duration age) {
    return new Attempt(
        work,
        context.contractRow(work.partition().contractKey()),
        context.config().registrations().get(definition.contract().name()),
        engine,
        System.nanoTime() - age.toNanos());
  }

  /** Waits until the outcome of every tracked attempt has been recorded or dropped. */
  void awaitOutcomes() {
    assertThat(engine.stats().awaitIdle(Duration.ofMinutes(5).toNanos())).isTrue();
  }

  @Override
  public void close() {
    engine.endClaiming();
    engine.stop(Duration.ofMinutes(5));
  }
}
