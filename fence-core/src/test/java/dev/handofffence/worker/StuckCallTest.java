package dev.handofffence.worker;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.Evidence;
import dev.handofffence.PayloadCodec;
import dev.handofffence.Problem;
import dev.handofffence.ProviderSafety;
import dev.handofffence.Work;
import dev.handofffence.WorkCompletionHandler;
import dev.handofffence.WorkContext;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkExecutor;
import dev.handofffence.WorkExit;
import dev.handofffence.fixture.Body;
import dev.handofffence.fixture.Store;
import dev.handofffence.internal.codec.PayloadCodecs;
import dev.handofffence.internal.thread.Threads;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.UUID;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.jooq.DSLContext;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Calls of the application that never return cost their own place, and are never doubled. */
@Timeout(300)
class StuckCallTest {

  private static final Body<String, String> LOSING = work -> WorkExit.ambiguous("lost");

  private final Store store = new Store();
  private final CountDownLatch mayReturn = new CountDownLatch(1);
  private final AtomicInteger calls = new AtomicInteger();

  @AfterEach
  void close() {
    mayReturn.countDown();
    store.close();
  }

  /** What prepared an attempt once ran on the host's thread, one after the other. */
  @Test
  void codecThatHangs_holdsUpNoNeighbour() {
    WorkContract<String, String> definition =
        WorkContract.of(
            "notes.hang", new HangingText(), PayloadCodecs.text(), ProviderSafety.PROVIDER_KEYED);
    List<UUID> works = IntStream.range(0, 8).mapToObj(n -> store.enqueue(definition)).toList();
    Worker.Builder worker = store.worker(definition, WorkerFixture.succeeding());
    try (Worker host = WorkerFixture.quick(worker).start()) {
      WorkerFixture.until(() -> works.stream().filter(this::hasSucceeded).count() == 7);
      WorkerFixture.until(() -> host.health().running() == 1); // an attempt ends after its row
      mayReturn.countDown();
    }
  }

  @Test
  void callThatDoesNotReturn_isNotRepeatedInItsProcess() {
    WorkContract<String, String> definition = WorkerFixture.brief(ProviderSafety.IDEMPOTENT);
    UUID work = store.enqueue(definition);
    Worker.Builder worker =
        store.builder().concurrency(2).register(Body.executor(definition, deaf()));
    try (Worker host = WorkerFixture.quick(worker).start()) {
      WorkerFixture.until(() -> calls.get() == 1);
      store.expireLease(work);

      WorkerFixture.until(
          () -> store.history(work).contains("no_effect:earlier_attempt_still_runs"));

      assertThat(calls).hasValue(1);
      assertThat(store.dispatch(work, "attempt")).as("the first one alone").isEqualTo("0");
      WorkerHealth health = host.health();
      assertThat(health.state()).isEqualTo(WorkerHealth.State.HEALTHY);
      assertThat(health.problem()).contains(Problem.EXECUTORS_STUCK);
      assertThat(health.detail().orElseThrow())
          .isEqualTo("1 of 2 places are lost, by contract: {" + definition + "=1}");
      mayReturn.countDown();
      WorkerFixture.until(() -> host.health().problem().isEmpty());
    }
  }

  @Test
  void hostThatHasLostAllPlaces_isStale() {
    WorkContract<String, String> definition = WorkerFixture.brief(ProviderSafety.IDEMPOTENT);
    UUID work = store.enqueue(definition);
    Worker.Builder worker =
        store.builder().concurrency(1).register(Body.executor(definition, deaf()));
    try (Worker host = WorkerFixture.quick(worker).stallThreshold(Duration.ofSeconds(1)).start()) {
      WorkerFixture.until(() -> calls.get() == 1);
      store.expireLease(work);

      WorkerFixture.until(() -> isStuck(host.health()));
      mayReturn.countDown();
      WorkerFixture.untilState(host, WorkerHealth.State.HEALTHY);
    }
  }

  /** The host was healthy, renewed the lease for an hour and took nothing more. */
  @Test
  void executorServiceThatRunsNothing_costsItsPlaceAndNotTheWork() {
    WorkContract<String, String> definition = WorkerFixture.brief(ProviderSafety.MANUAL_RESOLUTION);
    UUID work = store.enqueue(definition);
    Queue<Runnable> unheard = new ConcurrentLinkedQueue<>();
    Worker.Builder deaf = store.worker(definition, WorkerFixture.succeeding()).concurrency(1);
    try (Worker host =
        WorkerFixture.quick(deaf.threadPool(unheard::add))
            .stallThreshold(Duration.ofSeconds(1))
            .start()) {
      WorkerFixture.until(() -> isStuck(host.health()));

      lengthenLeases();
      Worker.Builder other = store.worker(definition, WorkerFixture.succeeding());
      WorkerFixture.until(() -> other.runOnce(1, Duration.ofMinutes(5)).succeeded() == 1);

      assertThat(store.permits(work)).isEqualTo("no_effect applied");
      unheard.remove().run();
      WorkerFixture.untilState(host, WorkerHealth.State.HEALTHY);
    }
  }

  /** What a failure threw in its turn once cost the place, without a trace. */
  @Test
  void logThatCannotBeWritten_costsNoPlace() {
    WorkContract<String, String> definition = WorkerFixture.brief(ProviderSafety.IDEMPOTENT);
    Body<String, String> failing =
        work -> {
          if (calls.getAndIncrement() == 0) {
            throw new IllegalStateException("the first one");
          }
          return WorkExit.succeeded("sent");
        };
    List<UUID> works = List.of(store.enqueue(definition), store.enqueue(definition));
    Worker.Builder worker = store.worker(definition, failing).concurrency(1);
    PrintStream log = System.err;
    try (Worker host = WorkerFixture.quick(worker).start()) {
      System.setErr(new FullLog());
      works.forEach(work -> WorkerFixture.untilSucceeded(store, work));
      WorkerFixture.until(() -> host.health().isHealthy());
    } finally {
      System.setErr(log);
    }
  }

  /** The places of all that were taken together were lost, and their Work was put off for ever. */
  @Test
  void executorServiceAndLogThatFail_costNoPlace() {
    WorkContract<String, String> definition = WorkerFixture.brief(ProviderSafety.IDEMPOTENT);
    List<UUID> works = IntStream.range(0, 2).mapToObj(n -> store.enqueue(definition)).toList();
    Executor threads = Threads.pool("test");
    Worker.Builder worker =
        store
            .worker(definition, WorkerFixture.succeeding())
            .concurrency(2)
            .threadPool(
                task -> {
                  if (calls.getAndIncrement() == 0) {
                    throw new OutOfMemoryError("unable to create native thread");
                  }
                  threads.execute(task);
                });
    PrintStream log = System.err;
    System.setErr(new FullLog());
    try (Worker host = WorkerFixture.quick(worker).start()) {
      works.forEach(work -> WorkerFixture.untilSucceeded(store, work));
      WorkerFixture.until(() -> host.health().isHealthy());
    } finally {
      System.setErr(log);
    }
  }

  private static final class FullLog extends PrintStream {

    FullLog() {
      super(OutputStream.nullOutputStream(), true, StandardCharsets.UTF_8);
    }

    @Override
    public void println(String line) {
      if (line.contains("ended without a known outcome") || line.contains("the executor threw")) {
        throw new OutOfMemoryError("no memory for words");
      }
    }
  }

  /** A host that was stopped once renewed the leases of what it had abandoned, for ever. */
  @Test
  void hostThatHasStopped_renewsNoLease() {
    WorkContract<String, String> definition = WorkerFixture.brief(ProviderSafety.IDEMPOTENT);
    UUID work = store.enqueue(definition);
    Worker host =
        WorkerFixture.quick(store.builder().register(Body.executor(definition, deaf())))
            .drainTimeout(Duration.ZERO)
            .stopTimeout(Duration.ofMillis(100))
            .start();
    WorkerFixture.until(() -> calls.get() == 1);

    assertThat(WorkerFixture.closesCleanly(host)).isFalse();

    lengthenLeases();
    Worker.Builder other = store.worker(definition, WorkerFixture.succeeding());
    WorkerFixture.until(() -> other.runOnce(1, Duration.ofMinutes(5)).succeeded() == 1);
    assertThat(store.permits(work)) // an attempt that began too late was put off
        .matches("(no_effect )*unresolved applied");
  }

  /** Only the first worker is to lose its Work. */
  private void lengthenLeases() {
    store.database.unchecked("UPDATE durable.contract SET lease_duration = interval '1 hour'");
  }

  /** Two reconcilers that hung once ended all reconciliation. */
  @Test
  void reconcilersThatHang_doNotStopReconciliation() {
    WorkContract<String, String> definition =
        WorkerFixture.brief(ProviderSafety.RECONCILE_BEFORE_RETRY);
    Worker.Builder worker =
        store
            .builder()
            .concurrency(4)
            .register(
                Body.executor(
                    definition,
                    LOSING,
                    (work, token) -> {
                      if (calls.getAndIncrement() == 0) {
                        mayReturn.await();
                      }
                      return Evidence.applied("found");
                    }));
    List<UUID> works = IntStream.range(0, 3).mapToObj(n -> store.enqueue(definition)).toList();
    store.worker(definition, LOSING).runOnce(3, Duration.ofMinutes(5));
    works.forEach(
        work ->
            store.change("dispatch", work, "reconcile_at = clock_timestamp() - interval '1 s'"));

    try (Worker host = WorkerFixture.quick(worker).start()) {
      WorkerFixture.until(() -> works.stream().filter(this::hasSucceeded).count() == 2);
      WorkerFixture.until(
          () -> host.health().problem().equals(Optional.of(Problem.EXECUTORS_STUCK)));
      mayReturn.countDown();
    }
  }

  /** A listener that hung for one Work once ended the telling of all others. */
  @Test
  void listenerThatDoesNotReturn_isSeenAndHoldsUpNoOtherEnd() {
    HangingListener executor = new HangingListener();
    UUID first = store.enqueue(executor.contract());
    try (Worker host =
        WorkerFixture.quick(store.builder().register(executor))
            .stallThreshold(Duration.ofMillis(100))
            .start()) {
      WorkerFixture.until(() -> calls.get() == 1);
      UUID second = store.enqueue(executor.contract());

      WorkerFixture.until(() -> executor.told.contains(second));

      Optional<String> observed = Optional.of("1 listeners do not return");
      WorkerFixture.until(() -> host.health().detail().equals(observed));
      assertThat(hasSucceeded(first)).isTrue();
      mayReturn.countDown();
      WorkerFixture.until(() -> host.health().problem().isEmpty());
      WorkerFixture.until(() -> executor.told.contains(first));
    }
  }

  /** The listener of the first end hangs. */
  private final class HangingListener
      implements WorkExecutor<String, String>, WorkCompletionHandler<String, String> {

    private final List<UUID> told = new CopyOnWriteArrayList<>();
    private final WorkContract<String, String> contract =
        WorkerFixture.brief(ProviderSafety.IDEMPOTENT).notifyOnCompletion();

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
      if (calls.getAndIncrement() == 0) {
        Threads.await(mayReturn, Duration.ofMinutes(5)); // deaf to interrupts
      }
      told.add(work.id());
    }
  }

  private static boolean isStuck(WorkerHealth health) {
    return health.state() == WorkerHealth.State.STALLED
        && health.problem().equals(Optional.of(Problem.EXECUTORS_STUCK));
  }

  /**
   * An outage that was longer than the leases once had every busy worker restarted by its probe.
   */
  @Test
  void hostWhosePlacesWereLostJustNow_isNotStale() {
    WorkContract<String, String> definition = WorkerFixture.brief(ProviderSafety.IDEMPOTENT);
    UUID work = store.enqueue(definition);
    Worker.Builder worker =
        store.builder().concurrency(1).register(Body.executor(definition, deaf()));
    try (Worker host = WorkerFixture.quick(worker).stallThreshold(Duration.ofHours(1)).start()) {
      WorkerFixture.until(() -> calls.get() == 1);
      store.expireLease(work);

      WorkerFixture.until(
          () -> host.health().problem().equals(Optional.of(Problem.EXECUTORS_STUCK)));

      assertThat(host.health().state()).isNotEqualTo(WorkerHealth.State.STALLED);
      mayReturn.countDown();
    }
  }

  private Body<String, String> deaf() {
    return work -> {
      calls.incrementAndGet();
      mayReturn.await();
      return WorkExit.succeeded("sent");
    };
  }

  /** Text whose first reader waits. */
  private final class HangingText implements PayloadCodec<String> {

    @Override
    public String format() {
      return PayloadCodecs.text().format();
    }

    @Override
    public byte[] encode(String value) throws Exception {
      return PayloadCodecs.text().encode(value);
    }

    @Override
    public String decode(byte[] bytes) throws Exception {
      if (calls.getAndIncrement() == 0) {
        mayReturn.await();
      }
      return PayloadCodecs.text().decode(bytes);
    }
  }

  private boolean hasSucceeded(UUID work) {
    return store.state(work).equals("succeeded");
  }
}
