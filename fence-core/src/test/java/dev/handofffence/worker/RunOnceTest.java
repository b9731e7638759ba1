package dev.handofffence.worker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.handofffence.FenceException;
import dev.handofffence.ProviderSafety;
import dev.handofffence.RetryPolicy;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkExit;
import dev.handofffence.WorkQueue;
import dev.handofffence.fixture.Background;
import dev.handofffence.fixture.Body;
import dev.handofffence.fixture.CallerSession;
import dev.handofffence.fixture.Store;
import dev.handofffence.fixture.WorkRows;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The bounds of a pass, and what runs together in it. */
@Timeout(300)
class RunOnceTest {

  private static final Body<String, String> SENDS = work -> WorkExit.succeeded("sent");

  private static Store store;

  @BeforeAll
  static void open() {
    store = new Store();
  }

  @AfterAll
  static void close() {
    store.close();
  }

  @Test
  void pass_endsAtItsItems() {
    WorkContract<String, String> definition = Store.definition(ProviderSafety.IDEMPOTENT);
    Worker.Builder worker = store.worker(definition, SENDS);
    accept(definition, 25);

    assertThat(worker.runOnce(10, Duration.ofMinutes(5)).succeeded()).isEqualTo(10);
    assertThat(worker.runOnce(100, Duration.ofMinutes(5)).succeeded()).isEqualTo(15);
    assertThat(worker.runOnce(100, Duration.ofMinutes(5)).claimed()).isZero();
  }

  /** It was handed back, for instance. The pass begins where the one before it ended. */
  @Test
  void workThatWasDueBeforeTheLastPass_isFound() {
    WorkContract<String, String> definition = Store.definition(ProviderSafety.IDEMPOTENT);
    Worker.Builder worker = store.worker(definition, SENDS);
    WorkRows rows = WorkRows.of(store.database, definition).in(Store.SCOPE);
    rows.write();
    assertThat(worker.runOnce(1, Duration.ofMinutes(5)).succeeded()).isEqualTo(1);

    rows.due("now() - interval '1 hour'").write();

    assertThat(worker.runOnce(1, Duration.ofMinutes(5)).succeeded()).isEqualTo(1);
  }

  @Test
  void pass_runsManyScopesTogether() {
    WorkContract<String, String> definition = Store.definition(ProviderSafety.IDEMPOTENT);
    Set<String> seen = ConcurrentHashMap.newKeySet();
    Worker.Builder worker =
        store.worker(
            definition,
            work -> {
              seen.add(work.scope());
              return work.attempt() == 1
                  ? WorkExit.retryBeforeEffect("busy")
                  : WorkExit.succeeded("sent");
            });
    List<String> scopes = IntStream.range(0, 12).mapToObj(n -> "many-" + n).toList();
    scopes.forEach(s -> store.enqueue(s, definition, UnaryOperator.identity()));
    scopes.forEach(s -> store.enqueue(s, definition, UnaryOperator.identity()));

    Awaitility.await()
        .atMost(Duration.ofMinutes(5))
        .until(
            () -> {
              worker.runOnce(100, Duration.ofMinutes(5));
              return store.database.queryValue(
                  "SELECT count(*) FROM durable.permit p JOIN durable.scope USING (scope_key)"
                      + " WHERE scope_id LIKE 'many-%' AND state = 'applied' AND attempt = 2");
            },
            "24"::equals);

    assertThat(seen).containsExactlyInAnyOrderElementsOf(scopes);
  }

  @Test
  void higherPriority_goesFirst() {
    WorkContract<String, String> definition = Store.definition(ProviderSafety.IDEMPOTENT);
    List<UUID> order = new CopyOnWriteArrayList<>();
    Worker.Builder worker =
        store
            .builder()
            .concurrency(1)
            .register(
                Body.executor(
                    definition,
                    work -> {
                      order.add(work.id());
                      return WorkExit.succeeded("sent");
                    }));
    UUID last = store.enqueue(Store.SCOPE, definition, r -> r.priority(0));
    UUID middle = store.enqueue(Store.SCOPE, definition, r -> r.priority(5));
    UUID first = store.enqueue(Store.SCOPE, definition, r -> r.priority(9));

    worker.runOnce(100, Duration.ofMinutes(5));

    assertThat(order).containsExactly(first, middle, last);
  }

  /** A permit that waits in a queue would say that an effect may have happened. */
  @Test
  void permits_areNeverMoreThanFreePlaces() throws Exception {
    WorkContract<String, String> definition =
        Store.definition(ProviderSafety.RECONCILE_BEFORE_RETRY);
    CountDownLatch running = new CountDownLatch(2);
    CountDownLatch mayEnd = new CountDownLatch(1);
    Worker.Builder worker =
        store
            .builder()
            .concurrency(2)
            .register(
                Body.executor(
                    definition,
                    work -> {
                      running.countDown();
                      mayEnd.await();
                      return WorkExit.succeeded("sent");
                    }));
    accept(definition, 5);

    CompletableFuture<RunResult> pass =
        Background.supply(() -> worker.runOnce(100, Duration.ofMinutes(5)));
    assertThat(running.await(300, TimeUnit.SECONDS)).isTrue();

    assertThat(worker.runOnce(9, Duration.ofMillis(50)).claimed()).isZero();
    assertThat(
            store.database.queryValue(
                "SELECT count(*) FROM durable.permit JOIN durable.dispatch USING (scope_key, work_id)"
                    + " JOIN durable.contract USING (contract_key) WHERE name = '%s'"
                        .formatted(definition.name())))
        .isEqualTo("2");
    mayEnd.countDown();
    assertThat(pass.get().succeeded()).isEqualTo(5);
  }

  /** The leftover of an executor that returned without ending its transaction. */
  @Test
  void workThatStaysLocked_doesNotHoldUpTheOthers() throws Exception {
    WorkContract<String, String> definition = Store.definition(ProviderSafety.IDEMPOTENT);
    List<CallerSession> leftOpen = new CopyOnWriteArrayList<>();
    Worker.Builder worker =
        store.worker(
            definition,
            work -> {
              if (leftOpen.isEmpty()) {
                leftOpen.add(lock(work.id()));
              }
              return WorkExit.succeeded("sent");
            });
    accept(definition, 1);

    CompletableFuture<RunResult> stuck =
        Background.supply(() -> worker.runOnce(1, Duration.ofMinutes(5)));
    Awaitility.await().atMost(Duration.ofMinutes(5)).until(() -> !leftOpen.isEmpty());
    accept(definition, 6);
    assertThat(worker.runOnce(6, Duration.ofMinutes(5)).succeeded()).isEqualTo(6);

    assertThat(stuck).isNotDone();
    leftOpen.get(0).close();
    assertThat(stuck.get().succeeded()).isEqualTo(1);
  }

  @Test
  void executorThatFailsToStartAnAttempt_isRetriedWithoutEffect() {
    WorkContract<String, String> definition = Store.definition(ProviderSafety.IDEMPOTENT);
    Worker.Builder worker =
        onExecutor(
            definition,
            task -> {
              throw new IllegalStateException("shut down");
            });
    UUID work = accept(definition, 1).get(0);

    assertThat(worker.runOnce(1, Duration.ofMinutes(5)).retried()).isEqualTo(1);

    assertThat(store.permits(work)).isEqualTo("no_effect");
    assertThat(store.history(work)).endsWith("no_effect:executor_rejected");
  }

  @Test
  void errorOfTheExecutor_costsNoAttempt() {
    WorkContract<String, String> definition = Store.definition(ProviderSafety.IDEMPOTENT);
    Worker.Builder worker =
        onExecutor(
            definition,
            task -> {
              throw new OutOfMemoryError("unable to create native thread");
            });
    List<UUID> works = accept(definition, 3);

    assertThat(worker.runOnce(3, Duration.ofMinutes(5)).retried()).isEqualTo(3);

    assertThat(works)
        .allSatisfy(
            work -> {
              assertThat(store.history(work)).endsWith("no_effect:executor_rejected");
              assertThat(store.dispatch(work, "attempt")).isEqualTo("0");
            });
  }

  @Test
  void executorThatRunsAnAttemptAndThrows_isNotReportedTwice() {
    WorkContract<String, String> definition = Store.definition(ProviderSafety.IDEMPOTENT);
    Worker.Builder worker =
        onExecutor(
            definition,
            task -> {
              task.run();
              throw new IllegalStateException("afterwards");
            });
    UUID work = accept(definition, 1).get(0);

    assertThat(worker.runOnce(1, Duration.ofMinutes(5)).succeeded()).isEqualTo(1);

    assertThat(store.history(work)).doesNotContain("late_outcome");
  }

  private static Worker.Builder onExecutor(
      WorkContract<String, String> definition, Executor executor) {
    return store.builder().threadPool(executor).register(Body.executor(definition, SENDS));
  }

  @Test
  void executorThatIsRejectedByItsHost_isRetriedWithoutEffect() {
    WorkContract<String, String> definition = Store.definition(ProviderSafety.IDEMPOTENT);
    Worker.Builder worker =
        store
            .builder()
            .threadPool(
                task -> {
                  throw new RejectedExecutionException();
                })
            .register(Body.executor(definition, SENDS));
    UUID work = accept(definition, 1).get(0);

    RunResult result = worker.runOnce(1, Duration.ofMinutes(5));

    assertThat(result.retried()).isEqualTo(1);
    assertThat(result.attempts()).isZero();
    assertThat(store.permits(work)).isEqualTo("no_effect");
    assertThat(store.history(work)).endsWith("no_effect:executor_rejected");
  }

  @Test
  void workOfAnotherEpoch_isLeftForItsRelease() {
    WorkContract<String, String> definition = Store.definition(ProviderSafety.IDEMPOTENT);
    Worker.Builder worker = store.worker(definition, SENDS);
    UUID work = accept(definition, 1).get(0);
    store.change("dispatch", work, "epoch_no = 0");

    assertThat(worker.runOnce(8, Duration.ofMinutes(5)).claimed()).isZero();
    assertThat(store.state(work)).isEqualTo("suspended/epoch_changed");
  }

  @Test
  void workWithoutAttemptsLeft_fails() {
    WorkContract<String, String> definition =
        Store.definition(ProviderSafety.IDEMPOTENT, RetryPolicy.maxAttempts(1))
            .timeout(Duration.ofHours(1))
            .leaseDuration(Duration.ofSeconds(30));
    Worker.Builder worker = store.worker(definition, work -> WorkExit.retryBeforeEffect("refused"));
    UUID work = accept(definition, 1).get(0);

    assertThat(worker.runOnce(8, Duration.ofMinutes(5)).finished()).isEqualTo(1);
    assertThat(store.state(work)).isEqualTo("failed");
    assertThat(store.history(work)).endsWith("failed:refused");
  }

  @Test
  void builder_refusesWhatIsThereTwiceOrOutOfRange() {
    WorkContract<String, String> definition = Store.definition(ProviderSafety.IDEMPOTENT);

    assertThatThrownBy(
            () ->
                store
                    .builder()
                    .register(Body.executor(definition, SENDS))
                    .register(Body.executor(definition, SENDS)))
        .isInstanceOf(FenceException.class)
        .hasMessageContaining("has two executors");
    assertThatThrownBy(() -> store.builder().concurrency(0))
        .isInstanceOf(FenceException.class)
        .hasMessageContaining("concurrency must be between 1 and 1,000, but was 0");
    assertThatThrownBy(
            () -> WorkQueue.builder(store.database.runtime()).allowEndpoint("http://localhost"))
        .isInstanceOf(FenceException.class)
        .hasMessageContaining("PostgreSQL JDBC URL");
  }

  private static List<UUID> accept(WorkContract<String, String> definition, int works) {
    return IntStream.range(0, works).mapToObj(n -> store.enqueue(definition)).toList();
  }

  private static CallerSession lock(UUID work) throws SQLException {
    CallerSession session = CallerSession.open(store.database);
    session.execute(
        "SELECT set_config('durable.scopes', '{' || durable.scope_key('tenant-a') || '}', true)");
    session.execute("SELECT FROM durable.dispatch WHERE work_id = '" + work + "' FOR KEY SHARE");
    return session;
  }
}
