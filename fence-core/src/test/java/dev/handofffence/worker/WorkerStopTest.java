package dev.handofffence.worker;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.WorkContract;
import dev.handofffence.fixture.Background;
import dev.handofffence.fixture.Body;
import dev.handofffence.fixture.GatedConnections;
import dev.handofffence.fixture.Store;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Ways to stop a host, none of which can hang. */
@Timeout(300)
class WorkerStopTest {

  private static final Duration SHORT = Duration.ofMillis(100);

  private final Store store = new Store();
  private final WorkContract<String, String> definition = WorkerFixture.keyed();
  private final WorkerFixture.Held held = new WorkerFixture.Held();
  private final GatedConnections connections =
      new GatedConnections(store.database.runtime(), name -> true);

  @AfterEach
  void close() {
    held.mayEnd.countDown();
    connections.open();
    WorkerFixture.until(
        () ->
            WorkerFixture.isTrue(
                store,
                "SELECT count(*) = 0 FROM pg_stat_activity WHERE datname = current_database() AND pid <> pg_backend_pid()"));
    store.close();
  }

  @Test
  void drain_letsRunningAttemptsEndAndTakesNoMore() {
    Worker.Builder worker = runtime();
    UUID running = store.enqueue(definition);
    Worker host = startRunning(worker);

    assertThat(host.drain(SHORT)).isFalse();
    assertThat(host.health().state()).isEqualTo(WorkerHealth.State.DRAINING);
    UUID late = store.enqueue(definition);
    held.mayEnd.countDown();

    assertThat(host.drain(WorkerFixture.PATIENCE)).isTrue();
    assertStopped(host);
    assertThat(store.state(running)).isEqualTo("succeeded");
    assertThat(store.state(late)).isEqualTo("ready");
    WorkerFixture.until(
        () ->
            WorkerFixture.isTrue(
                store, "SELECT stopped_at IS NOT NULL AND idle_until IS NULL FROM durable.worker"));
  }

  @Test
  void stopNow_firesTheTokens() {
    Worker.Builder worker = runtime();
    UUID work = store.enqueue(definition);
    Worker host =
        startRunning(worker.drainTimeout(Duration.ZERO).stopTimeout(WorkerFixture.PATIENCE));

    assertThat(WorkerFixture.closesCleanly(host)).isTrue();

    assertThat(store.history(work)).endsWith("no_effect:stopped");
    assertStopped(host);
  }

  @Test
  void stopNow_abandonsAnAttemptThatIsDeafToItsToken() {
    Worker.Builder worker =
        store.builder().register(Body.executor(definition, held.deafExecutors()));
    UUID work = store.enqueue(definition);
    Worker host = startRunning(worker.drainTimeout(Duration.ZERO).stopTimeout(SHORT));

    assertThat(WorkerFixture.closesCleanly(host)).isFalse();

    WorkerFixture.untilState(host, WorkerHealth.State.STOPPED);
    assertThat(host.health().running()).isEqualTo(1);
    held.mayEnd.countDown();
    assertThat(store.state(work)).isEqualTo("leased"); // until its lease ends
  }

  @Test
  void close_drainsFirstAndThenStopsNow() {
    Worker.Builder worker = runtime();
    UUID work = store.enqueue(definition);
    Worker host = WorkerFixture.quick(worker).drainTimeout(SHORT).start();
    WorkerFixture.until(() -> held.running.getCount() == 0);

    host.close();
    host.close();

    assertThat(store.history(work)).endsWith("no_effect:stopped");
    assertStopped(host);
  }

  @Test
  void close_keepsAnInterruptAndIsNotCutShortByIt() {
    Worker.Builder worker = runtime();
    UUID work = store.enqueue(definition);
    Worker host = startRunning(worker.drainTimeout(WorkerFixture.PATIENCE));
    CompletableFuture<Boolean> interrupted =
        Background.supply(
            () -> {
              Thread.currentThread().interrupt();
              host.close();
              return Thread.interrupted();
            });
    WorkerFixture.untilState(host, WorkerHealth.State.DRAINING);
    held.mayEnd.countDown();

    assertThat(interrupted.join()).isTrue();
    assertThat(store.state(work)).isEqualTo("succeeded");
  }

  @Test
  void close_doesNotWaitForADataSourceThatHangs() {
    connections.hold();
    Worker host =
        WorkerFixture.quick(runtime()).drainTimeout(SHORT).stopTimeout(Duration.ZERO).start();

    host.close(); // the timeout of the test is the assertion

    assertThat(host.health().state()).isNotEqualTo(WorkerHealth.State.HEALTHY);
    connections.open();
    WorkerFixture.untilState(host, WorkerHealth.State.STOPPED);
  }

  /** It once took as long as the pool let its callers wait. */
  @Test
  void close_ofAnIdleHost_doesNotWaitForItsPool() {
    Worker host =
        WorkerFixture.quick(runtime())
            .drainTimeout(Duration.ofHours(1))
            .stopTimeout(Duration.ofHours(1))
            .start();
    WorkerFixture.untilState(host, WorkerHealth.State.HEALTHY);
    connections.hold();
    WorkerFixture.killSessions(store);
    WorkerFixture.until(() -> !host.health().isHealthy());

    host.close(); // the timeout of the test is the assertion

    assertThat(host.health().state()).isEqualTo(WorkerHealth.State.STOPPED);
  }

  @Test
  void drainRequestInTheTable_stopsClaimingUntilItIsTakenBack() {
    Worker.Builder worker =
        store.builder().register(Body.executor(definition, WorkerFixture.succeeding()));
    try (Worker host = WorkerFixture.quick(worker).start()) {
      WorkerFixture.untilState(host, WorkerHealth.State.HEALTHY);
      store.database.execute("UPDATE durable.worker SET drain_requested_at = clock_timestamp()");
      WorkerFixture.untilState(host, WorkerHealth.State.DRAINING);
      UUID work = store.enqueue(definition);
      String heartbeat = heartbeat();
      WorkerFixture.until(() -> !heartbeat().equals(heartbeat)); // it lives, and has looked again
      assertThat(store.state(work)).isEqualTo("ready");

      store.database.execute("UPDATE durable.worker SET drain_requested_at = NULL");

      WorkerFixture.untilSucceeded(store, work);
      WorkerFixture.untilHealthy(host);
    }
  }

  private String heartbeat() {
    return store.database.queryValue("SELECT heartbeat_at FROM durable.worker");
  }

  private Worker.Builder runtime() {
    return store.builder(connections).register(Body.executor(definition, held.executors()));
  }

  private Worker startRunning(Worker.Builder worker) {
    Worker host = worker.start();
    WorkerFixture.until(() -> held.running.getCount() == 0);
    return host;
  }

  private static void assertStopped(Worker host) {
    assertThat(host.health().state()).isEqualTo(WorkerHealth.State.STOPPED);
    assertThat(host.health().problem()).isEmpty();
    assertThat(host.health().running()).isZero();
  }
}
