package dev.handofffence.worker;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.ProviderSafety;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkExit;
import dev.handofffence.fixture.Body;
import dev.handofffence.fixture.Store;
import dev.handofffence.fixture.WorkRows;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Old and new workers share a store during a rolling deployment. New workers upgrade old payloads.
 */
@Timeout(300)
class RollingDeploymentTest {

  private static Store store;

  /** The worker and payload of each job's latest attempt. */
  private final Map<UUID, String> ran = new ConcurrentHashMap<>();

  private WorkContract<String, String> first;
  private WorkContract<String, String> second;
  private Worker.Builder oldWorker;
  private Worker.Builder newWorker;

  @BeforeAll
  static void open() {
    store = new Store();
  }

  @AfterAll
  static void close() {
    store.close();
  }

  @BeforeEach
  void deploy() {
    first = Store.definition(ProviderSafety.PROVIDER_KEYED);
    second = first.version(2).upgrade(1, String.class, old -> "upgraded");
    oldWorker = store.worker(first, executors("old worker"));
    newWorker = store.worker(second, executors("new worker"));
  }

  @Test
  void oldWorker_doesNotClaimTheNewVersion() {
    UUID work = store.enqueue(second);

    RunResult result = oldWorker.runOnce(8, Duration.ofMinutes(5));

    assertThat(result)
        .returns(0, RunResult::claimed)
        .returns(0, RunResult::attempts)
        .returns(0, RunResult::succeeded)
        .returns(0, RunResult::finished)
        .returns(0, RunResult::retried)
        .returns(0, RunResult::suspended)
        .returns(Optional.empty(), RunResult::stoppedBy);
    assertThat(store.state(work)).isEqualTo("ready");
    assertThat(store.history(work)).isEqualTo("enqueued");
    assertThat(store.isDispatched(work)).isTrue();
  }

  @Test
  void newWorker_runsBothVersions() {
    UUID older = store.enqueue(first);
    UUID newer = store.enqueue(second);

    assertThat(newWorker.runOnce(8, Duration.ofMinutes(5)).succeeded()).isEqualTo(2);

    assertThat(ran).isEqualTo(Map.of(older, "new worker, upgraded", newer, "new worker, a note"));
  }

  @Test
  void oldAndNewWorkers_finishAllJobs() {
    try (Worker old = oldWorker.start();
        Worker replacement = newWorker.start()) {
      for (int i = 0; i < 20; i++) {
        UUID older = store.enqueue(first);
        UUID newer = store.enqueue(second);
        WorkerFixture.untilSucceeded(store, older);
        WorkerFixture.untilSucceeded(store, newer);
        assertThat(ran.get(older)).isIn("old worker, a note", "new worker, upgraded");
        assertThat(ran.get(newer)).isEqualTo("new worker, a note");
      }
      WorkerFixture.untilHealthy(old);
      WorkerFixture.untilHealthy(replacement);
    }
  }

  @Test
  void jobThatTheOldWorkerBegan_isFinishedByTheNewOne() {
    Worker.Builder failing =
        store
            .builder()
            .register(Body.executor(first, work -> WorkExit.retryBeforeEffect("stopping")));
    UUID work = store.enqueue(first);
    assertThat(failing.runOnce(1, Duration.ofMinutes(5)).retried()).isEqualTo(1);

    Awaitility.await()
        .atMost(Duration.ofMinutes(5))
        .until(() -> newWorker.runOnce(1, Duration.ofMinutes(5)).succeeded() == 1);

    assertThat(ran).isEqualTo(Map.of(work, "new worker, upgraded"));
    assertThat(store.permits(work)).isEqualTo("no_effect applied");
  }

  @Test
  void floodOfOneVersion_doesNotHideTheOther() {
    WorkRows.of(store.database, first)
        .inScopes("'flood'")
        .due("now() - interval '1 hour'")
        .priority(9)
        .write(500);
    UUID newer = store.enqueue(second);

    newWorker.runOnce(16, Duration.ofMinutes(5));

    assertThat(store.state(newer)).isEqualTo("succeeded");
  }

  private Body<String, String> executors(String name) {
    return work -> {
      ran.put(work.id(), name + ", " + work.payload());
      return WorkExit.succeeded("sent");
    };
  }
}
