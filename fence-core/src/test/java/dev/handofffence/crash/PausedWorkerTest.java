package dev.handofffence.crash;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.ProviderSafety;
import dev.handofffence.worker.RunResult;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * A worker that was paused past its lease (SIGSTOP, SIGCONT) is refused by its fences, and its
 * reports change nothing.
 */
@DisabledOnOs(value = OS.WINDOWS, disabledReason = "it cannot stop a process from outside")
class PausedWorkerTest {

  private final CrashFixture scene = new CrashFixture();

  @AfterEach
  void close() {
    scene.close();
  }

  /** No worker takes a Work over while its handoff is open, so the claim is still current then. */
  @Test
  void workerPausedInItsHandoff_keepsItsWorksAndEndsThem() {
    scene.enqueueAll();
    try (WorkerProcess worker = paused(Stop.DECIDED, 4, 1, 100)) {
      RunResult tried = scene.rescue();
      assertThat(tried.claimed()).isZero();
      assertThat(tried.suspended()).isZero();
      worker.resume();

      assertThat(worker.next()).contains("quarantined=0", "succeeded=4");
    }
    for (ProviderSafety safety : ProviderSafety.values()) {
      assertThat(scene.state(safety)).isEqualTo("succeeded");
      assertThat(scene.permits(safety)).isEqualTo("applied");
      assertThat(scene.effects(safety)).isEqualTo(1);
    }
  }

  /**
   * A worker that does not ask its token before it sends: the provider's key is what makes that
   * safe, and where it is not, the Work was not tried again.
   */
  @Test
  void workerPausedBehindItsHandoff_sendsUnderTheSameKeyAndEndsNothing() {
    scene.enqueueAll();
    try (WorkerProcess worker = paused(Stop.HANDED_OFF, 4, 1, 100)) {
      scene.rescue();
      assertThat(scene.effects(ProviderSafety.MANUAL_RESOLUTION)).isZero();
      worker.resume();

      assertThat(worker.next()).contains("quarantined=4", "succeeded=0");
    }
    assertEnded(ProviderSafety.IDEMPOTENT, "succeeded", 2, "unresolved");
    assertEnded(ProviderSafety.PROVIDER_KEYED, "succeeded", 2, "unresolved");
    assertEnded(
        ProviderSafety.RECONCILE_BEFORE_RETRY,
        "suspended/reconciliation_required",
        1,
        "unresolved");
    assertEnded(ProviderSafety.MANUAL_RESOLUTION, "suspended/manual_resolution", 1, "unresolved");
  }

  @ParameterizedTest
  @EnumSource(names = {"TAKEN", "BEGUN"})
  void workerPausedBeforeItsHandoff_isRefusedByItsFences(Stop stop) {
    scene.enqueueAll();
    try (WorkerProcess worker = paused(stop, 4, 1, 100)) {
      scene.rescue();
      worker.resume();

      assertThat(worker.next(4))
          .containsExactly(
              "refused DUR104 MANUAL_RESOLUTION",
              "refused DUR104 RECONCILE_BEFORE_RETRY",
              "refused DUR110 IDEMPOTENT",
              "refused DUR110 PROVIDER_KEYED");
      assertThat(worker.next()).contains("quarantined=4");
    }
    assertEnded(ProviderSafety.IDEMPOTENT, "succeeded", 1, "no_effect");
    assertEnded(ProviderSafety.PROVIDER_KEYED, "succeeded", 1, "no_effect");
    assertEnded(
        ProviderSafety.RECONCILE_BEFORE_RETRY, "suspended/reconciliation_required", 0, "no_effect");
    assertEnded(ProviderSafety.MANUAL_RESOLUTION, "suspended/manual_resolution", 0, "no_effect");
  }

  @Test
  void workerPausedAfterItsEffect_doesNotEndItsWorks() {
    scene.enqueueAll();
    try (WorkerProcess worker = paused(Stop.SENT, 4, 1, 100)) {
      scene.rescue();
      worker.resume();

      assertThat(worker.next()).contains("quarantined=4", "succeeded=0");
    }
    assertEnded(ProviderSafety.IDEMPOTENT, "succeeded", 2, "unresolved");
    assertEnded(ProviderSafety.PROVIDER_KEYED, "succeeded", 2, "unresolved");
    assertEnded(
        ProviderSafety.RECONCILE_BEFORE_RETRY,
        "suspended/reconciliation_required",
        1,
        "unresolved");
    assertEnded(ProviderSafety.MANUAL_RESOLUTION, "suspended/manual_resolution", 1, "unresolved");
  }

  @Test
  void workerPausedBeforeItsHandoff_isRefusedWhileAnotherRunsItsWork() throws Exception {
    scene.accept(ProviderSafety.PROVIDER_KEYED);
    try (WorkerProcess worker = paused(Stop.BEGUN, 1, 1, 100)) {
      scene.loseLeases();
      HeldWorker rival = scene.hold(Stop.BEGUN);
      worker.resume();

      assertThat(worker.next()).isEqualTo("refused DUR104 PROVIDER_KEYED");
      assertThat(worker.next()).contains("quarantined=1");
      assertThat(rival.goOn().succeeded()).isEqualTo(1);
    }
    assertThat(scene.permits(ProviderSafety.PROVIDER_KEYED)).isEqualTo("no_effect applied");
    assertThat(scene.effects(ProviderSafety.PROVIDER_KEYED)).isEqualTo(1);
  }

  @Test
  void workerPausedPastALeaseThatNobodyTook_isRefusedAndGoesOnWithANewOne() {
    scene.accept(ProviderSafety.PROVIDER_KEYED);
    // A pass of more than one item would itself take the Work anew, before or after the refusal.
    try (WorkerProcess worker = paused(Stop.BEGUN, 1, 2, 1)) {
      worker.resume();

      assertThat(worker.next()).isEqualTo("refused DUR105 PROVIDER_KEYED");
      assertThat(worker.next()).contains("retried=1", "quarantined=0"); // no worker has taken over
      assertThat(worker.next()).isEqualTo("at BEGUN");
      assertThat(worker.next()).contains("succeeded=1");
    }
    assertThat(scene.claims(ProviderSafety.PROVIDER_KEYED)).isEqualTo("1/1 2/2");
    assertThat(scene.permits(ProviderSafety.PROVIDER_KEYED)).isEqualTo("no_effect applied");
    assertThat(scene.effects(ProviderSafety.PROVIDER_KEYED)).isEqualTo(1);
  }

  /**
   * Returns a worker that was paused with this number of attempts at the stop, and whose leases are
   * over.
   */
  private WorkerProcess paused(Stop stop, int attempts, int passes, int items) {
    WorkerProcess worker = WorkerProcess.start(scene, stop, passes, items);
    assertThat(worker.next(attempts)).containsOnly("at " + stop);
    worker.pause();
    scene.expireLeases();
    return worker;
  }

  /**
   * Checks a Work whose claim was lost, and whose worker reported late.
   *
   * @param late what the report left on the permit of that claim
   */
  private void assertEnded(ProviderSafety safety, String state, int effects, String late) {
    assertThat(scene.state(safety)).isEqualTo(state);
    assertThat(scene.effects(safety)).isEqualTo(effects);
    assertThat(scene.store.history(scene.work(safety))).contains(" late_outcome");
    assertThat(scene.permits(safety))
        .isEqualTo(state.equals("succeeded") ? late + " applied" : late);
  }
}
