package dev.handofffence.worker;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.WorkContract;
import dev.handofffence.fixture.Store;
import dev.handofffence.fixture.WorkerFixture;
import java.time.Duration;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests a worker that has stopped claiming, and waits for a running attempt. */
@Timeout(300)
@Tag("slow")
class DrainingWorkerTest {

  @AutoClose private final Store store = new Store();
  private final WorkContract<String, String> contract = WorkerFixture.keyed();

  @Test
  void drainingWorker_leavesNotificationsToOthers() throws InterruptedException {
    var executors = new WorkerFixture.BlockingExecutors();
    store.enqueue(contract);
    try (Worker worker = store.worker(contract, executors.cancelable()).start()) {
      executors.running.await();
      WorkerFixture.untilIdle(store);

      assertThat(worker.drain(Duration.ZERO)).isFalse();

      WorkerFixture.until(() ->
          WorkerFixture.isTrue(
              store, "SELECT count(*) = 0 FROM durable.worker WHERE idle_until > now()"));
      assertThat(worker.health().running()).isOne();
      executors.mayFinish.countDown();
    }
  }

  @Test
  void drain_acceptsAnyDuration() {
    try (Worker worker = store.worker(contract, WorkerFixture.succeeding()).start()) {
      worker.drain(Duration.ofSeconds(Long.MIN_VALUE));

      assertThat(worker.drain(Duration.ofSeconds(Long.MAX_VALUE))).isTrue();
    }
  }
}
