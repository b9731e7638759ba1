package dev.handofffence.worker;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.Problem;
import dev.handofffence.WorkContract;
import dev.handofffence.fixture.Body;
import dev.handofffence.fixture.CallerSession;
import dev.handofffence.fixture.GatedConnections;
import dev.handofffence.fixture.Store;
import dev.handofffence.internal.queue.EnqueueLimits;
import dev.handofffence.internal.queue.Enqueuer;
import dev.handofffence.internal.store.StoreIdentity;
import java.sql.SQLException;
import java.sql.SQLTransientConnectionException;
import java.time.Duration;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** What a host says about itself, and that it gets over everything that can be got over. */
@Timeout(300)
class WorkerHealthTest {

  private final Store store = new Store();
  private final WorkContract<String, String> definition = WorkerFixture.keyed();
  private final GatedConnections connections =
      new GatedConnections(store.database.runtime(), name -> true);

  @AfterEach
  void close() {
    store.close();
  }

  @Test
  void host_isNotStartedUntilItIsRegisteredAndHasLooked() {
    connections.hold();
    try (Worker host = WorkerFixture.quick(runtime()).start()) {
      assertThat(host.health().state()).isEqualTo(WorkerHealth.State.NOT_STARTED);
      connections.open();
      WorkerFixture.untilHealth(
          host,
          health -> health.isHealthy() && health.problem().isEmpty() && health.detail().isEmpty());
    }
  }

  @Test
  void hostWhosePassHangs_isStale() {
    GatedConnections dispatcher = new GatedConnections(store.database.dispatcher(), name -> true);
    dispatcher.hold();
    Worker.Builder worker =
        store
            .builder()
            .dispatcher(dispatcher)
            .register(Body.executor(definition, WorkerFixture.succeeding()));
    try (Worker host = WorkerFixture.quick(worker).stallThreshold(Duration.ofMillis(300)).start()) {
      WorkerFixture.untilState(host, WorkerHealth.State.STALLED);
      assertThat(host.health().problem()).contains(Problem.WORKER_STALLED);

      dispatcher.open();
      WorkerFixture.untilState(host, WorkerHealth.State.HEALTHY);
    }
  }

  /** A host that waited for a locked table for 12 seconds once called itself healthy. */
  @Test
  void hostThatWaitsForALock_saysSoBeforeItIsStale() throws Exception {
    try (CallerSession other = CallerSession.open(store.database.superuser());
        Worker host = WorkerFixture.quick(runtime()).start()) {
      WorkerFixture.untilState(host, WorkerHealth.State.HEALTHY);
      other.execute("LOCK TABLE durable.permit IN EXCLUSIVE MODE");
      UUID work = store.enqueue(definition);

      WorkerFixture.untilHealth(
          host,
          health ->
              health.state() == WorkerHealth.State.UNAVAILABLE
                  && health.problem().equals(Optional.of(Problem.STORE_BUSY)));

      other.commit();
      WorkerFixture.untilSucceeded(store, work);
    }
  }

  @Test
  void hostThatWaitsForALock_isStale() throws Exception {
    try (CallerSession other = CallerSession.open(store.database.superuser());
        Worker host =
            WorkerFixture.quick(runtime()).stallThreshold(Duration.ofMillis(300)).start()) {
      WorkerFixture.untilState(host, WorkerHealth.State.HEALTHY);
      other.execute("LOCK TABLE durable.permit IN EXCLUSIVE MODE");
      UUID work = store.enqueue(definition);

      WorkerFixture.untilHealth(
          host,
          health ->
              health.state() == WorkerHealth.State.STALLED
                  && health.detail().orElseThrow().contains("host"));

      other.commit();
      WorkerFixture.untilSucceeded(store, work);
      WorkerFixture.untilState(host, WorkerHealth.State.HEALTHY);
    }
  }

  @Test
  void idleHost_isNotStaleHoweverLongItsPausesAre() {
    try (Worker host =
        WorkerFixture.quick(runtime())
            .pollInterval(WorkerFixture.NEVER, WorkerFixture.NEVER)
            .stallThreshold(Duration.ofMillis(100))
            .start()) {
      WorkerFixture.untilState(host, WorkerHealth.State.HEALTHY);
      String heartbeat = heartbeat();
      WorkerFixture.until(() -> !heartbeat().equals(heartbeat)); // longer than the bound

      assertThat(host.health().detail().orElse("")).doesNotContain("host");
      WorkerFixture.untilHealthy(host);
    }
  }

  @Test
  void poolWithoutAConnection_isUnavailableUntilItHasOne() {
    connections.refuseWith(new SQLTransientConnectionException("request timed out"));
    assertUnavailableUntilOpen();
  }

  @Test
  void poolThatThrowsItsOwnException_isUnavailableUntilItHasAConnection() {
    connections.refuseWith(new SQLException("starting up", "57P03"));
    assertUnavailableUntilOpen();
  }

  @Test
  void wrongPasswordOfTheRuntime_isSaid() {
    connections.refuseWith(new SQLException("server text", "28P01"));
    assertSaysWrongPassword(runtime());
  }

  @Test
  void wrongPasswordOfTheDispatcher_isSaid() {
    GatedConnections dispatcher = new GatedConnections(store.database.dispatcher(), name -> true);
    dispatcher.refuseWith(new SQLException("server text", "28P01"));
    assertSaysWrongPassword(
        store
            .builder()
            .dispatcher(dispatcher)
            .register(Body.executor(definition, WorkerFixture.succeeding())));
  }

  private static void assertSaysWrongPassword(Worker.Builder worker) {
    try (Worker host = WorkerFixture.quick(worker).start()) {
      WorkerFixture.untilState(host, WorkerHealth.State.UNAVAILABLE);

      WorkerHealth health = host.health();
      assertThat(health.problem()).contains(Problem.STORE_UNAVAILABLE);
      assertThat(health.detail()).contains("SQLSTATE 28P01, the password or the role is wrong");
      assertThat(health.toString()).doesNotContain("server text");
    }
  }

  private void assertUnavailableUntilOpen() {
    Worker.Builder worker = runtime();
    try (Worker host = WorkerFixture.quick(worker).start()) {
      WorkerFixture.untilState(host, WorkerHealth.State.UNAVAILABLE);
      assertThat(host.health().problem()).contains(Problem.STORE_UNAVAILABLE);
      connections.open();
      WorkerFixture.untilState(host, WorkerHealth.State.HEALTHY);
      WorkerFixture.untilSucceeded(store, store.enqueue(definition));
    }
  }

  @Test
  void rotatedEpoch_makesTheHostIncompatibleAndOneOfTheNewEpochGoesOn() {
    Worker.Builder old = runtime();
    UUID next = UUID.randomUUID();
    Worker.Builder fresh =
        store
            .builder(StoreIdentity.of(store.identity().storeId(), next))
            .register(Body.executor(definition, WorkerFixture.succeeding()));
    try (Worker host = WorkerFixture.quick(old).start()) {
      WorkerFixture.untilState(host, WorkerHealth.State.HEALTHY);

      rotateTo(next);

      WorkerFixture.untilState(host, WorkerHealth.State.INCOMPATIBLE);
      assertThat(host.health().problem()).contains(Problem.EPOCH_MISMATCH);
      UUID work = acceptIn(next);
      try (Worker successor = WorkerFixture.quick(fresh).start()) {
        WorkerFixture.untilSucceeded(store, work);
        assertThat(successor.health().isHealthy()).isTrue();
      }
      assertThat(host.health().problem()).contains(Problem.EPOCH_MISMATCH);
    }
  }

  /** So that a rotation needs no gap between the hosts of both epochs. */
  @Test
  void hostOfTheNextEpoch_waitsForItsRotation() {
    UUID next = UUID.randomUUID();
    Worker.Builder worker =
        store
            .builder(StoreIdentity.of(store.identity().storeId(), next))
            .register(Body.executor(definition, WorkerFixture.succeeding()));
    try (Worker host = WorkerFixture.quick(worker).start()) {
      WorkerFixture.untilState(host, WorkerHealth.State.INCOMPATIBLE);

      rotateTo(next);

      WorkerFixture.untilState(host, WorkerHealth.State.HEALTHY);
      WorkerFixture.untilSucceeded(store, acceptIn(next));
    }
  }

  @Test
  void hostOfAnOtherStore_isIncompatible() {
    StoreIdentity other = StoreIdentity.of(UUID.randomUUID(), store.identity().epoch());
    Worker.Builder worker =
        store.builder(other).register(Body.executor(definition, WorkerFixture.succeeding()));
    try (Worker host = WorkerFixture.quick(worker).start()) {
      WorkerFixture.untilState(host, WorkerHealth.State.INCOMPATIBLE);
      assertThat(host.health().problem()).contains(Problem.STORE_MISMATCH);
      assertThat(store.database.queryValue("SELECT count(*) FROM durable.worker")).isEqualTo("0");
    }
  }

  /** Between two heartbeats it once said that it had not started, without a reason. */
  @Test
  void hostOfAnotherStore_staysIncompatible() {
    StoreIdentity other = StoreIdentity.of(UUID.randomUUID(), store.identity().epoch());
    Worker.Builder worker =
        store.builder(other).register(Body.executor(definition, WorkerFixture.succeeding()));
    AtomicInteger inARow = new AtomicInteger();
    try (Worker host = worker.start()) {
      WorkerFixture.until(
          () -> {
            boolean isSaid = host.health().state() == WorkerHealth.State.INCOMPATIBLE;
            return inARow.updateAndGet(before -> isSaid ? before + 1 : 0) == 50;
          });
    }
  }

  @Test
  void missingSchema_isIncompatibleUntilItIsThere() {
    store.database.execute("ALTER SCHEMA durable RENAME TO elsewhere");
    try (Worker host = WorkerFixture.quick(runtime()).start()) {
      WorkerFixture.untilState(host, WorkerHealth.State.INCOMPATIBLE);
      assertThat(host.health().problem()).contains(Problem.SCHEMA_MISSING);

      store.database.execute("ALTER SCHEMA elsewhere RENAME TO durable");
      WorkerFixture.untilState(host, WorkerHealth.State.HEALTHY);
    }
  }

  private String heartbeat() {
    return store.database.queryValue("SELECT heartbeat_at FROM durable.worker");
  }

  private UUID acceptIn(UUID epoch) {
    StoreIdentity identity = StoreIdentity.of(store.identity().storeId(), epoch);
    Enqueuer acceptance =
        new Enqueuer(identity, store.database.runtime(), EnqueueLimits.standard(), true);
    return acceptance.enqueue(Store.request(definition, Store.SCOPE)).orElseThrow().workId();
  }

  private void rotateTo(UUID next) {
    store.database.execute(
        "UPDATE durable.store SET epoch_no = epoch_no + 1, active_epoch = '%s'".formatted(next));
  }

  private Worker.Builder runtime() {
    return store
        .builder(connections)
        .register(Body.executor(definition, WorkerFixture.succeeding()));
  }
}
