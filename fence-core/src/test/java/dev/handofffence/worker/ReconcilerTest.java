package dev.handofffence.worker;

import static dev.handofffence.fixture.OneDecision.TICKET;
import static dev.handofffence.fixture.OneDecision.about;
import static dev.handofffence.fixture.OneDecision.assertDone;
import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.CancellationSource;
import dev.handofffence.Evidence;
import dev.handofffence.ProviderSafety;
import dev.handofffence.RetryPolicy;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkExit;
import dev.handofffence.WorkReconciler;
import dev.handofffence.fixture.Body;
import dev.handofffence.fixture.Store;
import dev.handofffence.fixture.Waits;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Registered reconcilers decide about unknown outcomes (protocol section 9). */
class ReconcilerTest {

  private static final String AMBIGUOUS = "suspended/reconciliation_required";

  private static final Body<String, String> LOSING = work -> WorkExit.ambiguous("lost");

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
  void applied_endsAsSucceededWithTheResultThatTheProviderTold() {
    WorkContract<String, String> definition = reconciled();
    Worker.Builder worker = runtime(definition, (work, token) -> Evidence.applied("no. 7"));
    UUID work = inDoubt(worker, definition);

    RunResult result = worker.runOnce(100, Duration.ofMinutes(5));

    assertThat(result.reconcilerCalls()).isEqualTo(1);
    assertThat(result.reconciled()).isEqualTo(1);
    assertThat(store.state(work)).isEqualTo("succeeded");
    assertThat(store.permits(work)).isEqualTo("applied");
    assertThat(
            store.database.queryValue(
                "SELECT convert_from(result, 'UTF8') FROM durable.permit WHERE work_id = '"
                    + work
                    + "'"))
        .isEqualTo("no. 7");
    assertThat(isAskedAbout(work)).isFalse();
  }

  @Test
  void appliedWithoutAResult_endsAsSucceeded() {
    WorkContract<String, String> definition = reconciled();
    Worker.Builder worker = runtime(definition, (work, token) -> Evidence.applied(null));
    UUID work = inDoubt(worker, definition);

    worker.runOnce(100, Duration.ofMinutes(5));

    assertThat(store.state(work)).isEqualTo("succeeded");
  }

  @Test
  void notApplied_isTriedAgain() {
    WorkContract<String, String> definition = reconciled();
    Worker.Builder worker = runtime(definition, (work, token) -> Evidence.notApplied());
    UUID work = inDoubt(worker, definition);

    RunResult result = worker.runOnce(100, Duration.ofMinutes(5));

    assertThat(result.reconciled()).isEqualTo(1);
    assertThat(store.state(work)).isEqualTo("ready");
    assertThat(store.permits(work)).isEqualTo("no_effect");
    assertThat(store.isDispatched(work)).isTrue();
    assertThat(isAskedAbout(work)).isFalse();
  }

  @Test
  void notAppliedWithoutAttemptsLeft_fails() {
    WorkContract<String, String> definition =
        Store.definition(
            ProviderSafety.RECONCILE_BEFORE_RETRY,
            RetryPolicy.maxAttempts(1).backoff(Duration.ofMillis(1), Duration.ofMillis(1)));
    Worker.Builder worker = runtime(definition, (work, token) -> Evidence.notApplied());
    UUID work = inDoubt(worker, definition);

    worker.runOnce(100, Duration.ofMinutes(5));

    assertThat(store.state(work)).isEqualTo("failed");
  }

  @Test
  void requestedCancellation_isCarriedOutWhenNothingHappened() {
    WorkContract<String, String> definition = reconciled();
    Worker.Builder worker = runtime(definition, (work, token) -> Evidence.notApplied());
    UUID work = inDoubt(worker, definition);
    assertDone(store.cancellation().cancel(Store.SCOPE, work));

    worker.runOnce(100, Duration.ofMinutes(5));

    assertThat(store.state(work)).isEqualTo("canceled");
  }

  @Test
  void undecided_changesNothingAndIsAskedAgainLater() {
    WorkContract<String, String> definition = reconciled();
    Worker.Builder worker = runtime(definition, (work, token) -> Evidence.unknown());
    UUID work = inDoubt(worker, definition);

    assertThat(worker.runOnce(100, Duration.ofMinutes(5)))
        .returns(1, RunResult::reconcilerCalls)
        .returns(0, RunResult::reconciled);
    assertThat(worker.runOnce(100, Duration.ofMinutes(5)).reconcilerCalls()).isZero();
    assertThat(store.state(work)).isEqualTo(AMBIGUOUS);
    assertThat(asked(work)).isEqualTo("1");

    makeDue(work);
    assertThat(worker.runOnce(100, Duration.ofMinutes(5)).reconcilerCalls()).isEqualTo(1);
  }

  @Test
  void failingReconciler_changesNothing() {
    WorkContract<String, String> definition = reconciled();
    Worker.Builder worker =
        runtime(
            definition,
            (work, token) -> {
              throw new AssertionError("of the application");
            });
    UUID work = inDoubt(worker, definition);

    assertThat(worker.runOnce(100, Duration.ofMinutes(5)))
        .returns(1, RunResult::reconcilerCalls)
        .returns(0, RunResult::reconciled);
    assertThat(store.state(work)).isEqualTo(AMBIGUOUS);
  }

  @Test
  void reconciler_isToldTheActivityOfAllAttemptsAndThePayload() {
    WorkContract<String, String> definition = reconciled();
    List<String> sent = new CopyOnWriteArrayList<>();
    List<String> askedAbout = new CopyOnWriteArrayList<>();
    Worker.Builder worker =
        store
            .builder()
            .register(
                Body.executor(
                    definition,
                    work -> {
                      sent.add(work.providerKey() + " " + work.attempt() + " " + work.payload());
                      return WorkExit.ambiguous("lost");
                    },
                    (work, token) -> {
                      askedAbout.add(
                          work.providerKey() + " " + work.attempt() + " " + work.payload());
                      return Evidence.unknown();
                    }));
    inDoubt(worker, definition);

    worker.runOnce(100, Duration.ofMinutes(5));

    assertThat(askedAbout).isEqualTo(sent).hasSize(1);
  }

  @Test
  void answer_isDroppedWhenSomebodyElseDecidedMeanwhile() {
    WorkContract<String, String> definition = reconciled();
    UUID[] work = new UUID[1];
    Worker.Builder worker =
        runtime(
            definition,
            (asked, token) -> {
              assertDone(
                  store
                      .operator()
                      .resolve(about(Store.SCOPE, work[0]), Evidence.applied(null), TICKET));
              return Evidence.notApplied();
            });
    work[0] = inDoubt(worker, definition);

    assertThat(worker.runOnce(100, Duration.ofMinutes(5)))
        .returns(1, RunResult::reconcilerCalls)
        .returns(0, RunResult::reconciled);

    assertThat(store.state(work[0])).isEqualTo("succeeded");
    assertThat(store.permits(work[0])).isEqualTo("applied");
  }

  @Test
  void twoWorkers_askOnce() throws InterruptedException {
    WorkContract<String, String> definition = reconciled();
    CountDownLatch asking = new CountDownLatch(1);
    CountDownLatch mayAnswer = new CountDownLatch(1);
    Worker.Builder first =
        runtime(
            definition,
            (work, token) -> {
              asking.countDown();
              mayAnswer.await();
              return Evidence.applied(null);
            });
    Worker.Builder second = runtime(definition, (work, token) -> Evidence.applied(null));
    UUID work = inDoubt(first, definition);

    Thread asker = new Thread(() -> first.runOnce(100, Duration.ofMinutes(5)));
    asker.start();
    assertThat(asking.await(300, TimeUnit.SECONDS)).isTrue();
    assertThat(second.runOnce(100, Duration.ofMinutes(5)).reconcilerCalls()).isZero();
    mayAnswer.countDown();
    asker.join();

    assertThat(store.state(work)).isEqualTo("succeeded");
  }

  @Test
  void leaseThatWasLost_isReconciledToo() {
    WorkContract<String, String> definition = reconciled();
    Worker.Builder worker = runtime(definition, (work, token) -> Evidence.applied("found"));
    UUID work = store.enqueue(definition);
    store.lease(Store.SCOPE, work, UUID.randomUUID());
    store.expireLease(work);

    worker.runOnce(100, Duration.ofMinutes(5));
    assertThat(store.state(work)).isEqualTo(AMBIGUOUS);
    makeDue(work);
    worker.runOnce(100, Duration.ofMinutes(5));

    assertThat(store.state(work)).isEqualTo("succeeded");
  }

  @Test
  void workOfAnOlderEpoch_waitsForItsRelease() {
    WorkContract<String, String> definition = reconciled();
    Worker.Builder worker = runtime(definition, (work, token) -> Evidence.applied(null));
    UUID work = inDoubt(worker, definition);
    store.change("dispatch", work, "epoch_no = 0");

    assertThat(worker.runOnce(100, Duration.ofMinutes(5)).reconcilerCalls()).isZero();

    assertThat(store.state(work)).isEqualTo(AMBIGUOUS);
  }

  @ParameterizedTest
  @EnumSource(
      value = ProviderSafety.class,
      names = {"IDEMPOTENT", "PROVIDER_KEYED"})
  void ambiguousEndOfRetriedWork_isReconciledToo(ProviderSafety safety) {
    WorkContract<String, String> definition =
        Store.definition(
            safety, RetryPolicy.maxAttempts(1).backoff(Duration.ofMillis(1), Duration.ofMillis(1)));
    Worker.Builder worker = runtime(definition, (work, token) -> Evidence.applied("found"));
    UUID work = store.enqueue(definition);
    worker.runOnce(100, Duration.ofMinutes(5));
    assertThat(store.state(work)).isEqualTo("suspended/ambiguous_outcome");
    makeDue(work);

    worker.runOnce(100, Duration.ofMinutes(5));

    assertThat(store.state(work)).isEqualTo("succeeded");
  }

  @Test
  void manualResolution_isNeverAskedAbout() {
    WorkContract<String, String> definition = Store.definition(ProviderSafety.MANUAL_RESOLUTION);
    Worker.Builder worker = store.worker(definition, LOSING);
    UUID work = store.enqueue(definition);
    worker.runOnce(100, Duration.ofMinutes(5));

    assertThat(store.state(work)).isEqualTo("suspended/manual_resolution");
    assertThat(isAskedAbout(work)).isFalse();
    makeDue(work);
    Worker.Builder asking = runtime(definition, (asked, token) -> Evidence.applied(null));
    assertThat(asking.runOnce(100, Duration.ofMinutes(5)).reconcilerCalls()).isZero();
  }

  @Test
  void contractWithoutReconciler_isNotDiscovered() {
    WorkContract<String, String> definition = reconciled();
    Worker.Builder worker = store.worker(definition, LOSING);
    UUID work = store.enqueue(definition);
    worker.runOnce(100, Duration.ofMinutes(5));
    makeDue(work);

    assertThat(worker.runOnce(100, Duration.ofMinutes(5)).reconcilerCalls()).isZero();
    assertThat(asked(work)).isEqualTo("0");
  }

  @Test
  void cancelledPass_asksNobody() {
    WorkContract<String, String> definition = reconciled();
    Worker.Builder worker = runtime(definition, (work, token) -> Evidence.applied(null));
    inDoubt(worker, definition);
    CancellationSource cancelled = new CancellationSource();
    cancelled.cancel();

    RunResult result = worker.runOnce(100, Duration.ofMinutes(5), cancelled.token());

    assertThat(result.reconcilerCalls()).isZero();
  }

  @Test
  void history_namesWhoDecided() {
    WorkContract<String, String> definition = reconciled();
    Worker.Builder worker = runtime(definition, (work, token) -> Evidence.applied(null));
    UUID work = inDoubt(worker, definition);

    worker.runOnce(100, Duration.ofMinutes(5));

    assertThat(store.history(work)).endsWith("reconcile:succeeded");
    assertThat(
            store.database.queryValue(
                "SELECT actor FROM durable.work_history WHERE event = 'reconcile' AND work_id = '"
                    + work
                    + "'"))
        .isEqualTo("reconciler");
  }

  @Test
  void first_isAskedWhenTheLostLeaseHadTimeToBeNoticed() {
    WorkContract<String, String> definition = reconciled();
    Worker.Builder worker = runtime(definition, (work, token) -> Evidence.applied(null));
    UUID work = store.enqueue(definition);
    worker.runOnce(100, Duration.ofMinutes(5));

    assertThat(
            store.database.queryValue(
                "SELECT reconcile_at - clock_timestamp() BETWEEN interval '10 s' AND interval '30 s'"
                    + " FROM durable.dispatch WHERE work_id = '"
                    + work
                    + "'"))
        .isEqualTo("t");
  }

  @Test
  void workerHost_asksByItself() {
    WorkContract<String, String> definition =
        Store.definition(ProviderSafety.RECONCILE_BEFORE_RETRY, Store.SOON)
            .timeout(Duration.ofMinutes(1))
            .leaseDuration(Duration.ofSeconds(1));
    Worker.Builder worker = runtime(definition, (work, token) -> Evidence.applied(null));
    UUID work = store.enqueue(definition);

    try (Worker host = worker.start()) {
      Waits.until(
          store.database,
          "SELECT state = 'succeeded' FROM durable.work_state WHERE work_id = '" + work + "'");
      WorkerFixture.untilHealthy(host);
    }
    assertThat(store.history(work)).contains("reconcile:succeeded");
  }

  private static WorkContract<String, String> reconciled() {
    return Store.definition(ProviderSafety.RECONCILE_BEFORE_RETRY);
  }

  private static Worker.Builder runtime(
      WorkContract<String, String> definition, WorkReconciler<String, String> reconciler) {
    return store.builder().register(Body.executor(definition, LOSING, reconciler));
  }

  /** Accepts a Work, runs it and makes it due to be asked about. */
  private static UUID inDoubt(Worker.Builder worker, WorkContract<String, String> definition) {
    UUID work = store.enqueue(definition);
    worker.runOnce(100, Duration.ofMinutes(5));
    assertThat(store.state(work)).isEqualTo(AMBIGUOUS);
    makeDue(work);
    return work;
  }

  private static void makeDue(UUID work) {
    store.change("dispatch", work, "reconcile_at = clock_timestamp() - interval '1 second'");
  }

  private static boolean isAskedAbout(UUID work) {
    return store
        .database
        .queryValue(
            "SELECT count(reconcile_at) FROM durable.dispatch WHERE work_id = '" + work + "'")
        .equals("1");
  }

  private static String asked(UUID work) {
    return store.dispatch(work, "reconcile_count");
  }
}
