package dev.handofffence.operator;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.ProviderSafety;
import dev.handofffence.WorkExit;
import dev.handofffence.fixture.Store;
import dev.handofffence.worker.Worker;
import dev.handofffence.worker.WorkerHealth.State;
import java.time.Duration;
import java.util.UUID;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** What an operator sees and asks of workers. */
class WorkersTest {

  private final OperatorFixture scene = new OperatorFixture();

  @AfterEach
  void close() {
    scene.close();
  }

  @Test
  void worker_isListedDrainedAndResumed() {
    Worker.Builder worker =
        scene.store.worker(
            OperatorFixture.definition(ProviderSafety.PROVIDER_KEYED, Store.MUCH_LATER),
            work -> WorkExit.succeeded("sent"));
    try (Worker host = worker.start()) {
      await(host, State.HEALTHY);
      WorkerView listed = scene.operator().workers().get(0);
      assertThat(listed.epoch()).isEqualTo(scene.store.identity().epoch());
      assertThat(listed.drainRequestedAt()).isEmpty();
      assertThat(listed.sinceHeartbeat()).isLessThan(Duration.ofMinutes(1));

      assertThat(scene.operator().drain(listed.workerId())).isTrue();
      await(host, State.DRAINING);
      assertThat(scene.operator().workers().get(0).drainRequestedAt()).isPresent();

      assertThat(scene.operator().resume(listed.workerId())).isTrue();
      await(host, State.HEALTHY);
    }
    assertThat(scene.operator().workers().get(0).stoppedAt()).isPresent();
  }

  @Test
  void unknownWorker_isTold() {
    assertThat(scene.operator().drain(UUID.randomUUID())).isFalse();
    assertThat(scene.operator().workers()).isEmpty();
  }

  private static void await(Worker host, State state) {
    Awaitility.await().atMost(Duration.ofMinutes(5)).until(() -> host.health().state() == state);
  }
}
