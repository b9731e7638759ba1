package dev.handofffence.internal.worker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.handofffence.ProviderSafety;
import dev.handofffence.Work;
import dev.handofffence.WorkCompletionHandler;
import dev.handofffence.WorkContext;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkExecutor;
import dev.handofffence.WorkExit;
import dev.handofffence.fixture.Body;
import dev.handofffence.fixture.Store;
import dev.handofffence.worker.Worker;
import dev.handofffence.worker.WorkerHealth;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jooq.DSLContext;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A thread that the JVM cannot start is tried again: nothing is forgotten with it. */
@Timeout(300)
class MissingThreadTest {

  private static final Duration PATIENCE = Duration.ofMinutes(5);

  private final Store store = new Store();

  @AfterEach
  void close() {
    store.close();
  }

  @Test
  void listenerWithoutAThread_isCalledLater() throws Exception {
    Listening executor = new Listening();
    Worker.Builder worker = store.builder().register(executor);
    UUID work = store.enqueue(executor.contract());
    store
        .worker(
            WorkContract.of(
                executor.contract().name(), String.class, String.class, ProviderSafety.IDEMPOTENT),
            job -> WorkExit.succeeded("sent"))
        .runOnce(1, Duration.ofMinutes(5));
    CompletionLoop notices =
        new CompletionLoop(
            ((WorkerBuilder) worker).parts(), () -> true, failingOnce(Runnable::run), PATIENCE);

    assertThatThrownBy(notices::tellRest).isInstanceOf(OutOfMemoryError.class);
    notices.tellRest();
    notices.end();

    assertThat(executor.told).containsExactly(work);
  }

  @Test
  void executorWhoseLeaseIsLost_isToldLater() {
    CountDownLatch running = new CountDownLatch(1);
    CountDownLatch told = new CountDownLatch(1);
    WorkContract<String, String> definition =
        Store.definition(ProviderSafety.IDEMPOTENT).leaseDuration(Duration.ofSeconds(1));
    Body<String, String> listening =
        work -> {
          running.countDown();
          work.cancellation().onCancel(told::countDown);
          told.await();
          return WorkExit.retryBeforeEffect("stopped");
        };
    UUID work = store.enqueue(definition);
    WorkerContext parts = ((WorkerBuilder) store.worker(definition, listening)).parts();
    try (Worker host = DefaultWorker.start(withSignals(parts, failingOnce(parts.signals())))) {
      WorkerConditions.until(() -> running.getCount() == 0);

      store.expireLease(work);

      WorkerConditions.until(() -> told.getCount() == 0);
      assertThat(host.health().state()).isNotEqualTo(WorkerHealth.State.STOPPED);
    }
  }

  private static Executor failingOnce(Executor threads) {
    AtomicBoolean hasFailed = new AtomicBoolean();
    return task -> {
      if (!hasFailed.getAndSet(true)) {
        throw new OutOfMemoryError("unable to create native thread");
      }
      threads.execute(task);
    };
  }

  private static WorkerContext withSignals(WorkerContext parts, Executor signals) {
    return new WorkerContext(
        parts.options(),
        parts.attempts(),
        parts.questions(),
        parts.invoker(),
        parts.leases(),
        parts.rows(),
        parts.executor(),
        signals,
        parts.events());
  }

  private static final class Listening
      implements WorkExecutor<String, String>, WorkCompletionHandler<String, String> {

    private final List<UUID> told = new CopyOnWriteArrayList<>();
    private final WorkContract<String, String> contract =
        Store.definition(ProviderSafety.IDEMPOTENT).notifyOnCompletion();

    @Override
    public WorkContract<String, String> contract() {
      return contract;
    }

    @Override
    public WorkExit<String> execute(WorkContext<String, String> work) {
      return WorkExit.succeeded("sent");
    }

    @Override
    public void onCompletion(DSLContext tx, Work<String, String> work) {
      told.add(work.id());
    }
  }
}
