package dev.handofffence.worker;

import static dev.handofffence.fixture.OneDecision.TICKET;
import static dev.handofffence.fixture.OneDecision.assertDone;
import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.Evidence;
import dev.handofffence.ProviderSafety;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkExit;
import dev.handofffence.WorkReconciler;
import dev.handofffence.fixture.Background;
import dev.handofffence.fixture.Body;
import dev.handofffence.fixture.Store;
import dev.handofffence.fixture.Waits;
import dev.handofffence.operator.WorkFilter;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** What a reconciler that is slow, wrong, or asked at a bad time cannot do to others. */
@Timeout(300)
class ReconcilerLimitsTest {

  private static final Duration SHORT = Duration.ofSeconds(1);

  private static final Body<String, String> LOSING = work -> WorkExit.ambiguous("lost");

  private final CountDownLatch mayAnswer = new CountDownLatch(1);
  private final AtomicInteger asked = new AtomicInteger();
  private final Store store = new Store();

  @AfterEach
  void close() {
    mayAnswer.countDown();
    store.close();
  }

  @Test
  void providersThatDoNotAnswer_holdUpNoOtherWork() throws Exception {
    WorkContract<String, String> silent = reconciled();
    WorkContract<String, String> other = Store.definition(ProviderSafety.IDEMPOTENT);
    Worker.Builder worker =
        store
            .builder()
            .concurrency(2)
            .register(Body.executor(silent, LOSING, hanging()))
            .register(Body.executor(other, WorkerFixture.succeeding()));
    for (int i = 0; i < 4; i++) {
      inDoubt(silent);
    }
    try (Worker host = worker.start()) {
      Waits.until(store.database, "SELECT max(reconcile_count) = 1 FROM durable.dispatch");

      UUID work = store.enqueue(other);

      Waits.until(store.database, hasSucceeded(work));
      WorkerFixture.until(
          () -> host.health().running() == asked.get()); // its attempt ends after its row
      mayAnswer.countDown();
    }
  }

  @Test
  void reconcilerThatDoesNotAnswer_isNotAskedAboutTheSameWorkMeanwhile() {
    WorkContract<String, String> definition = reconciled();
    Worker.Builder worker = runtime(definition, hanging());
    UUID work = inDoubt(definition);
    CompletableFuture<RunResult> first =
        Background.supply(() -> worker.runOnce(100, Duration.ofMinutes(5)));
    Waits.until(store.database, "SELECT reconcile_count = 1 FROM durable.dispatch");

    makeDue(work);
    assertThat(worker.runOnce(100, Duration.ofMinutes(5)).reconcilerCalls()).isZero();

    mayAnswer.countDown();
    assertThat(first)
        .succeedsWithin(300, TimeUnit.SECONDS)
        .matches(r -> r.reconcilerCalls() == 1 && r.reconciled() == 0);
    assertThat(asked).hasValue(1);
  }

  @Test
  void reconciler_isToldToStopAfterTheDurationOfALease() {
    WorkContract<String, String> definition = reconciled();
    CountDownLatch told = new CountDownLatch(1);
    Worker.Builder worker =
        runtime(
            definition,
            (work, token) -> {
              token.onCancel(told::countDown);
              told.await();
              return Evidence.unknown();
            });
    inDoubt(definition);

    assertThat(worker.runOnce(100, Duration.ofMinutes(5)))
        .returns(1, RunResult::reconcilerCalls)
        .returns(0, RunResult::reconciled);
  }

  @Test
  void executorThatStillRuns_keepsItsRuntimeFromAsking() throws Exception {
    WorkContract<String, String> definition =
        Store.definition(ProviderSafety.RECONCILE_BEFORE_RETRY);
    UUID[] work = new UUID[1];
    CountDownLatch maySend = new CountDownLatch(1);
    Worker.Builder worker =
        store
            .builder()
            .register(
                Body.executor(
                    definition,
                    running -> {
                      store.expireLease(work[0]);
                      maySend.await();
                      return WorkExit.ambiguous("lost");
                    },
                    answering(Evidence.notApplied())));
    work[0] = store.enqueue(definition);
    CompletableFuture<RunResult> pass =
        Background.supply(() -> worker.runOnce(100, Duration.ofMinutes(5)));
    Waits.until(
        store.database,
        "SELECT count(*) = 1 FROM durable.dispatch WHERE lease_expires_at < clock_timestamp()");
    Background.supply(() -> store.worker(definition, LOSING).runOnce(100, Duration.ofMinutes(5)))
        .get();
    assertThat(store.state(work[0])).isEqualTo("suspended/reconciliation_required");
    makeDue(work[0]);

    assertThat(worker.runOnce(100, Duration.ofMinutes(5)).reconcilerCalls()).isZero();
    maySend.countDown();
    assertThat(pass).succeedsWithin(300, TimeUnit.SECONDS);
    assertThat(pass.get().reconciled()).isEqualTo(1);
    assertThat(store.state(work[0])).isEqualTo("ready");
  }

  @Test
  void floodOfOneScope_hidesNoOther() {
    WorkContract<String, String> definition = reconciled();
    Worker.Builder worker = runtime(definition, answering(Evidence.unknown()));
    for (int i = 0; i < 30; i++) {
      inDoubt(definition);
    }
    String quiet = "tenant-b";
    UUID work = store.enqueue(quiet, definition, request -> request);
    store.worker(definition, LOSING).runOnce(100, Duration.ofMinutes(5));
    makeDue(work);

    worker.runOnce(10, Duration.ofMinutes(5));

    assertThat(store.dispatch(work, "reconcile_count")).isEqualTo("1");
  }

  @Test
  void allOfAScope_areAskedAboutInOnePass() {
    WorkContract<String, String> definition = reconciled();
    Worker.Builder worker = runtime(definition, answering(Evidence.applied(null)));
    for (int i = 0; i < 10; i++) {
      inDoubt(definition);
    }

    assertThat(worker.runOnce(100, Duration.ofMinutes(5)).reconciled()).isEqualTo(10);
  }

  @Test
  void lockedRow_isPassedOver() throws SQLException {
    WorkContract<String, String> definition = reconciled();
    Worker.Builder worker = runtime(definition, answering(Evidence.applied(null)));
    UUID locked = inDoubt(definition);
    UUID free = inDoubt(definition);
    try (Connection rival = store.database.superuser().getConnection();
        Statement statement = rival.createStatement()) {
      rival.setAutoCommit(false);
      statement.execute("SELECT FROM durable.dispatch WHERE work_id = '" + locked + "' FOR UPDATE");

      assertThat(worker.runOnce(100, Duration.ofMinutes(5)).reconciled()).isEqualTo(1);
      rival.rollback();
    }
    assertThat(store.state(free)).isEqualTo("succeeded");
  }

  @Test
  void runtimeOfAnOldEpoch_movesNothing() {
    WorkContract<String, String> definition = reconciled();
    Worker.Builder old = runtime(definition, answering(Evidence.applied(null)));
    UUID work = inDoubt(definition);
    store.rotateEpoch();
    String before = store.everythingOf(work);

    assertThat(old.runOnce(100, Duration.ofMinutes(5)).reconcilerCalls()).isZero();

    assertThat(store.everythingOf(work)).isEqualTo(before);
  }

  @Test
  void releasedEpoch_isAskedAboutAgain() {
    WorkContract<String, String> definition = reconciled();
    UUID work = inDoubt(definition);
    store.rotateEpoch();
    Worker.Builder worker = runtime(definition, answering(Evidence.applied(null)));
    assertThat(worker.runOnce(100, Duration.ofMinutes(5)).reconcilerCalls()).isZero();

    assertDone(store.operator().releaseAfterRestore(WorkFilter.all(), TICKET));

    makeDue(work);
    assertThat(worker.runOnce(100, Duration.ofMinutes(5)).reconciled()).isEqualTo(1);
    assertThat(store.state(work)).isEqualTo("succeeded");
  }

  @Test
  void executorThatThrowsWhatItMayNot_isSurvived() {
    WorkContract<String, String> definition = reconciled();

    UUID work = inDoubt(definition);
    Worker.Builder worker =
        store
            .builder()
            .threadPool(
                task -> {
                  throw ReconcilerLimitsTest.<Error>sneaky(new IOException("full"));
                })
            .register(Body.executor(definition, LOSING, answering(Evidence.applied(null))));

    for (int i = 0; i < 20; i++) {
      assertThat(worker.runOnce(100, Duration.ofMinutes(5)).reconcilerCalls()).isZero();
      makeDue(work);
    }
  }

  @Test
  void stopNow_saysThatAReconcilerWasGivenUp() {
    WorkContract<String, String> definition = reconciled();
    Worker.Builder worker = runtime(definition, hanging());
    inDoubt(definition);
    Worker host = worker.drainTimeout(Duration.ZERO).stopTimeout(Duration.ofMillis(300)).start();
    Waits.until(store.database, "SELECT reconcile_count = 1 FROM durable.dispatch");

    assertThat(WorkerFixture.closesCleanly(host)).isFalse();
  }

  private WorkContract<String, String> reconciled() {
    return Store.definition(ProviderSafety.RECONCILE_BEFORE_RETRY, Store.SOON)
        .timeout(Duration.ofMinutes(1))
        .leaseDuration(SHORT);
  }

  private WorkReconciler<String, String> hanging() {
    return (work, token) -> {
      asked.incrementAndGet();
      mayAnswer.await();
      return Evidence.unknown();
    };
  }

  private static WorkReconciler<String, String> answering(Evidence<String> answer) {
    return (work, token) -> answer;
  }

  private Worker.Builder runtime(
      WorkContract<String, String> definition, WorkReconciler<String, String> reconciler) {
    return store.builder().register(Body.executor(definition, LOSING, reconciler));
  }

  private UUID inDoubt(WorkContract<String, String> definition) {
    UUID work = // only the reconciler needs the short lease
        store.enqueue(definition.timeout(Duration.ofHours(1)).leaseDuration(Duration.ofHours(1)));
    store.worker(definition, LOSING).runOnce(100, Duration.ofMinutes(5));
    makeDue(work);
    return work;
  }

  private void makeDue(UUID work) {
    store.change("dispatch", work, "reconcile_at = clock_timestamp() - interval '1 second'");
  }

  private static String hasSucceeded(UUID work) {
    return "SELECT state = 'succeeded' FROM durable.work_state WHERE work_id = '" + work + "'";
  }

  @SuppressWarnings({
    "unchecked",
    "TypeParameterUnusedInFormals"
  }) // the point is to throw what the compiler would not let pass
  private static <E extends Throwable> E sneaky(Throwable thrown) throws E {
    throw (E) thrown;
  }
}
