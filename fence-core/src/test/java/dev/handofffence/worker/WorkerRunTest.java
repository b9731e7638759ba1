package dev.handofffence.worker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkExit;
import dev.handofffence.fixture.Body;
import dev.handofffence.fixture.Store;
import dev.handofffence.internal.worker.HostOptions;
import dev.handofffence.internal.worker.WorkerBuilder;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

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
    WorkerBuilder worker = store.worker(definition, WorkerFixture.succeeding());
    UUID before = store.enqueue(definition);

    try (Worker host = worker.options(WorkerFixture.quick().build()).start()) {
      WorkerFixture.untilSucceeded(store, before);
      List<UUID> later = IntStream.range(0, 50).mapToObj(i -> store.enqueue(definition)).toList();
      later.forEach(work -> WorkerFixture.untilSucceeded(store, work));
      WorkerFixture.untilHealthy(host);
    }
  }

  @Test
  void host_triesAgainWhenARetryIsDue() {
    WorkerBuilder worker =
        store.worker(
            definition,
            work ->
                work.attempt() < 3
                    ? WorkExit.retryBeforeEffect("busy")
                    : WorkExit.succeeded("sent"));
    UUID work = store.enqueue(definition);

    try (Worker host = worker.options(WorkerFixture.quick().build()).start()) {
      WorkerFixture.untilSucceeded(store, work);
      WorkerFixture.untilHealthy(host);
    }
    assertThat(store.history(work)).contains("no_effect:busy");
  }

  @Test
  void slowAttempt_doesNotHoldUpOthers() {
    WorkerFixture.Held held = new WorkerFixture.Held();
    WorkContract<String, String> slow = WorkerFixture.keyed();
    WorkerBuilder worker =
        store
            .builder()
            .register(Body.executor(definition, WorkerFixture.succeeding()))
            .register(Body.executor(slow, held.executors()));
    UUID running = store.enqueue(slow);

    try (Worker host = worker.options(WorkerFixture.quick().build()).start()) {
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
    WorkerBuilder worker =
        store.worker(definition, WorkerFixture.succeeding()).options(WorkerFixture.quick().build());

    try (Worker first = worker.start();
        Worker second = worker.start()) {
      WorkerFixture.untilState(first, WorkerHealth.State.HEALTHY);
      WorkerFixture.untilState(second, WorkerHealth.State.HEALTHY);
    }
  }

  static Stream<HostOptions.Builder> wrongOptions() {
    return Stream.of(
        HostOptions.builder().displayName(""),
        HostOptions.builder().displayName("x".repeat(201)),
        HostOptions.builder().polling(Duration.ZERO, Duration.ofSeconds(1)),
        HostOptions.builder().polling(Duration.ofSeconds(2), Duration.ofSeconds(1)),
        HostOptions.builder().polling(Duration.ofSeconds(2), Duration.ofHours(2)),
        HostOptions.builder().heartbeat(Duration.ofMillis(99)),
        HostOptions.builder().staleAfter(Duration.ZERO),
        HostOptions.builder().drainTimeout(Duration.ofMillis(-1)),
        HostOptions.builder().stopTimeout(Duration.ofDays(2)));
  }

  @ParameterizedTest
  @MethodSource("wrongOptions")
  void optionOutOfRange_isRefusedByName(HostOptions.Builder options) {
    assertThatThrownBy(options::build)
        .isInstanceOf(FenceException.class)
        .hasMessageContaining(Problem.INVALID_REQUEST.code())
        .hasMessageContaining("allowed are");
  }
}
