package dev.handofffence.worker;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.WorkContract;
import dev.handofffence.WorkExit;
import dev.handofffence.fixture.Body;
import dev.handofffence.fixture.Store;
import java.util.List;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A host runs Work as long as it lives, and no attempt holds up others. */
@Timeout(300)
class WorkerRunTest {

  private final Store store = new Store();
  private final WorkContract<String, String> definition = WorkerFixture.keyed();

  @AfterEach
  void close() {
    store.close();
  }

  @Test
  void host_runsWhatWasAcceptedBeforeAndWhatComesLater() {
    Worker.Builder worker = store.worker(definition, WorkerFixture.succeeding());
    UUID before = store.enqueue(definition);

    try (Worker host = worker.start()) {
      WorkerFixture.untilSucceeded(store, before);
      List<UUID> later = IntStream.range(0, 50).mapToObj(i -> store.enqueue(definition)).toList();
      later.forEach(work -> WorkerFixture.untilSucceeded(store, work));
      WorkerFixture.untilHealthy(host);
    }
  }

  @Test
  void host_triesAgainWhenARetryIsDue() {
    Worker.Builder worker =
        store.worker(
            definition,
            work ->
                work.attempt() < 3
                    ? WorkExit.retryBeforeEffect("busy")
                    : WorkExit.succeeded("sent"));
    UUID work = store.enqueue(definition);

    try (Worker host = worker.start()) {
      WorkerFixture.untilSucceeded(store, work);
      WorkerFixture.untilHealthy(host);
    }
    assertThat(store.history(work)).contains("no_effect:busy");
  }

  @Test
  void slowAttempt_doesNotHoldUpOthers() {
    WorkerFixture.Held held = new WorkerFixture.Held();
    WorkContract<String, String> slow = WorkerFixture.keyed();
    Worker.Builder worker =
        store
            .builder()
            .register(Body.executor(definition, WorkerFixture.succeeding()))
            .register(Body.executor(slow, held.executors()));
    UUID running = store.enqueue(slow);

    try (Worker host = worker.start()) {
      WorkerFixture.until(() -> held.running.getCount() == 0);
      WorkerFixture.untilSucceeded(store, store.enqueue(definition));
      WorkerFixture.until(() -> host.health().running() == 1); // its attempt ends after its row
      held.mayEnd.countDown();
      WorkerFixture.untilSucceeded(store, running);
      WorkerFixture.until(() -> host.health().running() == 0);
    }
  }

  @Test
  void builderThatStartsTwice_makesTwoWorkers() {
    Worker.Builder worker = store.worker(definition, WorkerFixture.succeeding());

    try (Worker first = worker.start();
        Worker second = worker.start()) {
      WorkerFixture.untilState(first, WorkerHealth.State.HEALTHY);
      WorkerFixture.untilState(second, WorkerHealth.State.HEALTHY);
    }
  }
}
