package dev.handofffence.worker;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.Problem;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkQueue;
import dev.handofffence.fixture.Body;
import dev.handofffence.fixture.CallerSession;
import dev.handofffence.fixture.GatedConnections;
import dev.handofffence.fixture.Store;
import dev.handofffence.fixture.WorkerFixture;
import java.sql.SQLException;
import java.sql.SQLTransientConnectionException;
import java.time.Duration;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Tests the health state that a worker reports for each kind of failure, and that the worker
 * becomes healthy again when the failure ends.
 */
@Timeout(300)
class WorkerHealthTest {

  @AutoClose private final Store store = new Store();
  private final WorkContract<String, String> contract = WorkerFixture.keyed();

  /** The worker's data source. Tests can make its connection requests block or fail. */
  private final GatedConnections connections =
      new GatedConnections(store.database.runtime(), name -> true);

  @Test
  void worker_isNotStartedUntilItsFirstHeartbeatAndPoll() {
    connections.hold();
    try (Worker worker = WorkerFixture.fastPolling(newWorker()).start()) {
      assertThat(worker.health().state()).isEqualTo(WorkerHealth.State.NOT_STARTED);
      connections.open();
      WorkerFixture.untilHealth(
          worker,
          health -> health.isHealthy() && health.problem().isEmpty() && health.detail().isEmpty());
    }
  }

  @Test
  void blockedPoll_stallsTheWorker() {
    GatedConnections dispatcher = new GatedConnections(store.database.dispatcher(), name -> true);
    dispatcher.hold();
    Worker.Builder builder =
        store
            .builder()
            .dispatcher(dispatcher)
            .register(Body.executor(contract, WorkerFixture.succeeding()));
    try (Worker worker =
        WorkerFixture.fastPolling(builder).stallThreshold(Duration.ofMillis(300)).start()) {
      WorkerFixture.untilHealth(
          worker,
          health ->
              health.state() == WorkerHealth.State.STALLED
                  && health.problem().equals(Optional.of(Problem.WORKER_STALLED)));

      dispatcher.open();
      WorkerFixture.untilState(worker, WorkerHealth.State.HEALTHY);
    }
  }

  @Test
  @Tag("slow")
  void lockWait_isReportedBeforeTheStallThreshold() throws Exception {
    try (CallerSession other = CallerSession.open(store.database.superuser());
        Worker worker = WorkerFixture.fastPolling(newWorker()).start()) {
      WorkerFixture.untilState(worker, WorkerHealth.State.HEALTHY);
      other.execute("LOCK TABLE durable.permit IN EXCLUSIVE MODE");
      UUID work = store.enqueue(contract);

      WorkerFixture.untilHealth(
          worker,
          health ->
              health.state() == WorkerHealth.State.UNAVAILABLE
                  && health.problem().equals(Optional.of(Problem.STORE_BUSY)));

      other.commit();
      WorkerFixture.untilSucceeded(store, work);
    }
  }

  @Tag("slow")
  @Test
  void workerThatWaitsForALock_isStalled() throws Exception {
    try (CallerSession other = CallerSession.open(store.database.superuser());
        Worker worker =
            WorkerFixture.fastPolling(newWorker()).stallThreshold(Duration.ofMillis(300)).start()) {
      WorkerFixture.untilState(worker, WorkerHealth.State.HEALTHY);
      other.execute("LOCK TABLE durable.permit IN EXCLUSIVE MODE");
      UUID work = store.enqueue(contract);

      WorkerFixture.untilHealth(
          worker,
          health ->
              health.state() == WorkerHealth.State.STALLED
                  && health.detail().orElseThrow().contains("claims"));

      other.commit();
      WorkerFixture.untilSucceeded(store, work);
      WorkerFixture.untilState(worker, WorkerHealth.State.HEALTHY);
    }
  }

  @Tag("slow")
  @Test
  void longPollInterval_doesNotStallTheWorker() {
    try (Worker worker =
        WorkerFixture.fastPolling(newWorker())
            .pollInterval(WorkerFixture.NEVER, WorkerFixture.NEVER)
            .stallThreshold(Duration.ofMillis(100))
            .start()) {
      WorkerFixture.untilState(worker, WorkerHealth.State.HEALTHY);
      // Let a full heartbeat interval pass without a poll. At 200 ms, it is longer than the stall
      // threshold. If waiting for the next poll counted as being blocked, the worker would stay
      // stalled from then on, whereas a slow statement stalls it only until the statement ends.
      for (int i = 0; i < 2; i++) {
        String heartbeat = lastHeartbeatTime();
        WorkerFixture.until(() -> !lastHeartbeatTime().equals(heartbeat));
      }

      WorkerFixture.untilHealth(worker, health -> health.isHealthy() && health.detail().isEmpty());
    }
  }

  @Test
  void exhaustedPool_makesTheWorkerTemporarilyUnavailable() {
    connections.refuseWith(new SQLTransientConnectionException("request timed out"));
    assertUnavailableUntilConnectionsSucceed();
  }

  @Tag("slow")
  @Test
  void serverThatIsStartingUp_makesTheWorkerTemporarilyUnavailable() {
    connections.refuseWith(new SQLException("starting up", "57P03"));
    assertUnavailableUntilConnectionsSucceed();
  }

  @Test
  void wrongRuntimePassword_isReported() {
    connections.refuseWith(new SQLException("server text", "28P01"));
    assertReportsWrongPassword(newWorker());
  }

  @Test
  void wrongDispatcherPassword_isReported() {
    GatedConnections dispatcher = new GatedConnections(store.database.dispatcher(), name -> true);
    dispatcher.refuseWith(new SQLException("server text", "28P01"));
    assertReportsWrongPassword(
        store
            .builder()
            .dispatcher(dispatcher)
            .register(Body.executor(contract, WorkerFixture.succeeding())));
  }

  private static void assertReportsWrongPassword(Worker.Builder builder) {
    try (Worker worker = WorkerFixture.fastPolling(builder).start()) {
      WorkerFixture.untilState(worker, WorkerHealth.State.UNAVAILABLE);

      WorkerHealth health = worker.health();
      assertThat(health.problem()).contains(Problem.STORE_UNAVAILABLE);
      assertThat(health.detail()).contains("SQLSTATE 28P01, the password or the role is wrong");
      assertThat(health.toString()).doesNotContain("server text");
    }
  }

  private void assertUnavailableUntilConnectionsSucceed() {
    Worker.Builder builder = newWorker();
    try (Worker worker = WorkerFixture.fastPolling(builder).start()) {
      WorkerFixture.untilState(worker, WorkerHealth.State.UNAVAILABLE);
      assertThat(worker.health().problem()).contains(Problem.STORE_UNAVAILABLE);
      connections.open();
      WorkerFixture.untilState(worker, WorkerHealth.State.HEALTHY);
      WorkerFixture.untilSucceeded(store, store.enqueue(contract));
    }
  }

  @Test
  void epochRotation_makesOnlyOldWorkersIncompatible() {
    Worker.Builder old = newWorker();
    UUID next = UUID.randomUUID();
    Worker.Builder fresh =
        store
            .builder(store.storeId(), next)
            .register(Body.executor(contract, WorkerFixture.succeeding()));
    try (Worker worker = WorkerFixture.fastPolling(old).start()) {
      WorkerFixture.untilState(worker, WorkerHealth.State.HEALTHY);

      rotateTo(next);

      WorkerFixture.untilState(worker, WorkerHealth.State.INCOMPATIBLE);
      assertThat(worker.health().problem()).contains(Problem.EPOCH_MISMATCH);
      UUID work = enqueueInActiveEpoch();
      try (Worker successor = WorkerFixture.fastPolling(fresh).start()) {
        WorkerFixture.untilSucceeded(store, work);
        assertThat(successor.health().isHealthy()).isTrue();
      }
      assertThat(worker.health().problem()).contains(Problem.EPOCH_MISMATCH);
    }
  }

  /** Workers for the next epoch can be deployed before the rotation. */
  @Tag("slow")
  @Test
  void workerOfTheNextEpoch_waitsForItsRotation() {
    UUID next = UUID.randomUUID();
    Worker.Builder builder =
        store
            .builder(store.storeId(), next)
            .register(Body.executor(contract, WorkerFixture.succeeding()));
    try (Worker worker = WorkerFixture.fastPolling(builder).start()) {
      WorkerFixture.untilState(worker, WorkerHealth.State.INCOMPATIBLE);

      rotateTo(next);

      WorkerFixture.untilState(worker, WorkerHealth.State.HEALTHY);
      WorkerFixture.untilSucceeded(store, enqueueInActiveEpoch());
    }
  }

  @Test
  void workerOfAnotherStore_isIncompatible() {
    Worker.Builder builder =
        store
            .builder(UUID.randomUUID(), store.epoch())
            .register(Body.executor(contract, WorkerFixture.succeeding()));
    try (Worker worker = WorkerFixture.fastPolling(builder).start()) {
      WorkerFixture.untilState(worker, WorkerHealth.State.INCOMPATIBLE);
      assertThat(worker.health().problem()).contains(Problem.STORE_MISMATCH);
      assertThat(store.database.queryValue("SELECT count(*) FROM durable.worker")).isEqualTo("0");
    }
  }

  /**
   * Requires 50 consecutive {@code INCOMPATIBLE} readings, to show that the state does not fall
   * back to {@code NOT_STARTED} between heartbeats.
   */
  @Tag("slow")
  @Test
  void workerOfAnotherStore_staysIncompatible() {
    Worker.Builder builder =
        store
            .builder(UUID.randomUUID(), store.epoch())
            .register(Body.executor(contract, WorkerFixture.succeeding()));
    AtomicInteger consecutiveReports = new AtomicInteger();
    try (Worker worker = builder.start()) {
      WorkerFixture.until(() -> {
        boolean isReported = worker.health().state() == WorkerHealth.State.INCOMPATIBLE;
        return consecutiveReports.updateAndGet(before -> isReported ? before + 1 : 0) == 50;
      });
    }
  }

  @Test
  void missingSchema_isIncompatibleUntilRestored() {
    store.database.execute("ALTER SCHEMA durable RENAME TO elsewhere");
    try (Worker worker = WorkerFixture.fastPolling(newWorker()).start()) {
      WorkerFixture.untilState(worker, WorkerHealth.State.INCOMPATIBLE);
      assertThat(worker.health().problem()).contains(Problem.SCHEMA_MISSING);

      store.database.execute("ALTER SCHEMA elsewhere RENAME TO durable");
      WorkerFixture.untilState(worker, WorkerHealth.State.HEALTHY);
    }
  }

  private String lastHeartbeatTime() {
    return store.database.queryValue("SELECT heartbeat_at FROM durable.worker");
  }

  private UUID enqueueInActiveEpoch() {
    return WorkQueue.of(DSL.using(store.database.runtime(), SQLDialect.POSTGRES))
        .enqueueAndCommit(Store.request(contract))
        .workId();
  }

  private void rotateTo(UUID next) {
    store.database.execute(
        "UPDATE durable.store SET epoch_no = epoch_no + 1, active_epoch = '%s'".formatted(next));
  }

  private Worker.Builder newWorker() {
    return store.builder(connections).register(Body.executor(contract, WorkerFixture.succeeding()));
  }
}
