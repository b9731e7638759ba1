package dev.handofffence.crash;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.ProviderSafety;
import dev.handofffence.fixture.Ledger;
import dev.handofffence.worker.RunResult;
import java.util.EnumMap;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * A worker is killed while it runs a Work of each provider safety, and another worker finds what it
 * left.
 */
class KilledWorkerTest {

  private static final Map<Stop, Crash> CRASHES = new EnumMap<>(Stop.class);

  @AfterAll
  static void close() {
    CRASHES.values().forEach(crash -> crash.scene.close());
  }

  @ParameterizedTest
  @CsvSource(
      useHeadersInDisplayName = true,
      textBlock =
          """
          KILLED AT,  SAFETY,                 STATE,                             PERMITS,            EFFECTS, HANDOFFS
          TAKEN,      IDEMPOTENT,             succeeded,                         unresolved applied, 1,       1
          TAKEN,      PROVIDER_KEYED,         succeeded,                         unresolved applied, 1,       1
          TAKEN,      RECONCILE_BEFORE_RETRY, suspended/reconciliation_required, unresolved,         0,       0
          TAKEN,      MANUAL_RESOLUTION,      suspended/manual_resolution,       unresolved,         0,       0
          BEGUN,      IDEMPOTENT,             succeeded,                         unresolved applied, 1,       1
          BEGUN,      PROVIDER_KEYED,         succeeded,                         unresolved applied, 1,       1
          BEGUN,      RECONCILE_BEFORE_RETRY, suspended/reconciliation_required, unresolved,         0,       0
          BEGUN,      MANUAL_RESOLUTION,      suspended/manual_resolution,       unresolved,         0,       0
          DECIDED,    IDEMPOTENT,             succeeded,                         unresolved applied, 1,       1
          DECIDED,    PROVIDER_KEYED,         succeeded,                         unresolved applied, 1,       1
          DECIDED,    RECONCILE_BEFORE_RETRY, suspended/reconciliation_required, unresolved,         0,       0
          DECIDED,    MANUAL_RESOLUTION,      suspended/manual_resolution,       unresolved,         0,       0
          HANDED_OFF, IDEMPOTENT,             succeeded,                         unresolved applied, 1,       2
          HANDED_OFF, PROVIDER_KEYED,         succeeded,                         unresolved applied, 1,       2
          HANDED_OFF, RECONCILE_BEFORE_RETRY, suspended/reconciliation_required, unresolved,         0,       1
          HANDED_OFF, MANUAL_RESOLUTION,      suspended/manual_resolution,       unresolved,         0,       1
          SENT,       IDEMPOTENT,             succeeded,                         unresolved applied, 2,       2
          SENT,       PROVIDER_KEYED,         succeeded,                         unresolved applied, 2,       2
          SENT,       RECONCILE_BEFORE_RETRY, suspended/reconciliation_required, unresolved,         1,       1
          SENT,       MANUAL_RESOLUTION,      suspended/manual_resolution,       unresolved,         1,       1
          ENDED,      IDEMPOTENT,             succeeded,                         applied,            1,       1
          ENDED,      PROVIDER_KEYED,         succeeded,                         applied,            1,       1
          ENDED,      RECONCILE_BEFORE_RETRY, succeeded,                         applied,            1,       1
          ENDED,      MANUAL_RESOLUTION,      succeeded,                         applied,            1,       1
          """)
  void workOfAKilledWorker_endsAsItsSafetyDemands(
      Stop killedAt,
      ProviderSafety safety,
      String state,
      String permits,
      int effects,
      int handoffs) {
    CrashFixture scene = crash(killedAt).scene;

    assertThat(scene.state(safety)).isEqualTo(state);
    assertThat(scene.permits(safety)).isEqualTo(permits);
    assertThat(scene.effects(safety)).isEqualTo(effects);
    assertThat(scene.handoffs(safety)).isEqualTo(handoffs);
  }

  @ParameterizedTest
  @EnumSource(Stop.class)
  void claimAfterTheKill_hasAGenerationOfItsOwnAndCostsNoAttempt(Stop killedAt) {
    Crash crash = crash(killedAt);

    for (ProviderSafety safety : ProviderSafety.values()) {
      boolean twice = crash.wasRepeated(safety);
      assertThat(crash.scene.claims(safety)).isEqualTo(twice ? "1/1 1/2" : "1/1");
    }
  }

  @ParameterizedTest
  @EnumSource(Stop.class)
  void secondRescue_findsNothingLeft(Stop killedAt) {
    Crash crash = crash(killedAt);

    assertThat(crash.afterwards.claimed()).isZero();
    for (ProviderSafety safety : ProviderSafety.values()) {
      assertThat(crash.scene.state(safety)).isNotIn("ready", "leased");
    }
  }

  @ParameterizedTest
  @EnumSource(
      value = ProviderSafety.class,
      names = {"IDEMPOTENT", "PROVIDER_KEYED"})
  void handoffCommittedButNotSent_isPreparedAgainAndSent(ProviderSafety safety) {
    Crash crash = crash(Stop.HANDED_OFF);

    assertThat(crash.handoffsBefore.get(safety)).isEqualTo(1);
    assertThat(crash.effectsBefore.get(safety)).isZero();
    assertThat(crash.scene.handoffs(safety)).isEqualTo(2);
    assertThat(crash.scene.effects(safety)).isEqualTo(1);
  }

  @ParameterizedTest
  @EnumSource(
      value = ProviderSafety.class,
      names = {"RECONCILE_BEFORE_RETRY", "MANUAL_RESOLUTION"})
  void handoffCommittedButNotSent_isNotSentByAnAttemptThatAnOperatorAllows(ProviderSafety safety) {
    try (CrashFixture scene = new Crash(Stop.HANDED_OFF).scene) {
      scene.proveNotApplied(safety);
      assertThat(scene.rescue().suspended()).isEqualTo(1);

      assertThat(scene.store.history(scene.work(safety)))
          .endsWith("claimed unresolved:prepared_earlier suspended:prepared_earlier");
      assertThat(scene.permits(safety)).isEqualTo("no_effect unresolved");
      assertThat(scene.effects(safety)).isZero();
    }
  }

  private static Crash crash(Stop killedAt) {
    return CRASHES.computeIfAbsent(killedAt, Crash::new);
  }

  /** One killed worker, and what came of its Works. */
  private static final class Crash {

    final Stop killedAt;
    final CrashFixture scene = new CrashFixture().enqueueAll();
    final Map<ProviderSafety, Integer> handoffsBefore = new EnumMap<>(ProviderSafety.class);
    final Map<ProviderSafety, Integer> effectsBefore = new EnumMap<>(ProviderSafety.class);
    final RunResult afterwards;

    Crash(Stop killedAt) {
      this.killedAt = killedAt;
      kill();
      for (ProviderSafety safety : ProviderSafety.values()) {
        handoffsBefore.put(safety, scene.handoffs(safety));
        effectsBefore.put(safety, scene.effects(safety));
      }
      scene.expireLeases();
      scene.rescue();
      afterwards = scene.rescue();
    }

    /** All Works are at the stop: they are taken together, and executors run side by side. */
    private void kill() {
      try (WorkerProcess worker = WorkerProcess.start(scene, killedAt, 1, 100)) {
        if (killedAt == Stop.ENDED) {
          assertThat(worker.next()).contains("succeeded=4");
        }
        assertThat(worker.next(killedAt == Stop.ENDED ? 1 : 4)).containsOnly("at " + killedAt);
        worker.kill();
      }
      String state = killedAt == Stop.ENDED ? "succeeded" : "leased";
      for (ProviderSafety safety : ProviderSafety.values()) {
        assertThat(scene.state(safety)).isEqualTo(state);
      }
    }

    boolean wasRepeated(ProviderSafety safety) {
      return killedAt != Stop.ENDED && Ledger.isRepeatable(safety);
    }
  }
}
