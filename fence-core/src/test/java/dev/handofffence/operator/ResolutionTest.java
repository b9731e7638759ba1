package dev.handofffence.operator;

import static dev.handofffence.fixture.OneDecision.assertDone;
import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.Evidence;
import dev.handofffence.Problem;
import dev.handofffence.ProviderSafety;
import dev.handofffence.RetryPolicy;
import dev.handofffence.WorkContract;
import dev.handofffence.fixture.OneDecision;
import dev.handofffence.fixture.Store;
import dev.handofffence.internal.codec.PayloadCodecs;
import dev.handofffence.internal.operator.AmbiguousWork;
import dev.handofffence.internal.operator.ReconciliationWriter;
import dev.handofffence.operator.OperatorFixture.At;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** The proof columns of protocol section 9, retries, and what they refuse. */
class ResolutionTest {

  private static final RetryPolicy ONCE =
      RetryPolicy.maxAttempts(1).backoff(Duration.ofHours(1), Duration.ofHours(1));

  /** Whose result codec is that of all these contracts. */
  private static final WorkContract<String, String> CONTRACT =
      OperatorFixture.definition(ProviderSafety.RECONCILE_BEFORE_RETRY, Store.MUCH_LATER);

  private static OperatorFixture scene;

  private final String scope = Store.newScope();

  @BeforeAll
  static void open() {
    scene = new OperatorFixture();
  }

  @AfterAll
  static void close() {
    scene.close();
  }

  @ParameterizedTest
  @CsvSource({
    "IDEMPOTENT, reconcile",
    "PROVIDER_KEYED, reconcile",
    "RECONCILE_BEFORE_RETRY, reconcile",
    "IDEMPOTENT, resolve",
    "PROVIDER_KEYED, resolve",
    "RECONCILE_BEFORE_RETRY, resolve",
  })
  void applied_endsAsSucceededAlsoWithoutAResult(ProviderSafety safety, String kind) {
    UUID work = inDoubt(safety);

    assertDone(prove(kind, work, Evidence.applied(null)));

    assertThat(scene.store.state(work)).isEqualTo("succeeded");
    assertThat(scene.store.permits(work)).isEqualTo("applied");
    assertThat(scene.store.isDispatched(work)).isFalse();
    assertThat(scene.store.history(work)).endsWith("succeeded:" + kind + " " + kind + ":succeeded");
    assertThat(result(work)).isEqualTo("null");
  }

  @Test
  void appliedWithManualResolution_needsAResult() {
    UUID work = inDoubt(ProviderSafety.MANUAL_RESOLUTION);
    assertRefused("resolve", work, Evidence.applied(null), Problem.EVIDENCE_REQUIRED);
    assertRefused("reconcile", work, Evidence.applied("sent"), Problem.EVIDENCE_REQUIRED);

    assertDone(prove("resolve", work, Evidence.applied("sent")));

    assertThat(scene.store.state(work)).isEqualTo("succeeded");
    assertThat(result(work)).isEqualTo("sent");
  }

  @Test
  void appliedWithManualResolution_needsNoResultOfAContractThatHasNone() {
    WorkContract<String, Void> definition =
        WorkContract.of(
            "notes.post",
            PayloadCodecs.text(),
            PayloadCodecs.none(),
            ProviderSafety.MANUAL_RESOLUTION);
    UUID work = scene.takeTo(At.SUSPENDED_AMBIGUOUS, scope, scene.store.write(scope, definition));

    assertDone(prove("resolve", work, Evidence.applied(null)));

    assertThat(scene.store.state(work)).isEqualTo("succeeded");
  }

  @Test
  void resultOfAnotherFormat_isNoEvidence() {
    UUID work = inDoubt(ProviderSafety.MANUAL_RESOLUTION);
    for (Object result : List.of(List.of(1), new byte[] {'1'})) {
      OneDecision.assertRefused(
          scene.resolve(scope, work, Evidence.applied(result)), Problem.EVIDENCE_REQUIRED);
    }

    UUID asked = inDoubt(ProviderSafety.RECONCILE_BEFORE_RETRY);
    WorkContract<String, Integer> deployed =
        WorkContract.of(
            "notes.send", String.class, Integer.class, ProviderSafety.RECONCILE_BEFORE_RETRY);
    ReconciliationWriter answers =
        new ReconciliationWriter(scene.store.identity(), scene.store.database.runtime());
    OneDecision.assertRefused(
        answers.record(scene.ask(scope, asked), deployed, Evidence.applied(1)),
        Problem.EVIDENCE_REQUIRED);
  }

  @ParameterizedTest
  @CsvSource({
    "RECONCILE_BEFORE_RETRY, ready",
    "MANUAL_RESOLUTION, suspended/manual_resolution",
  })
  void notApplied_isTriedAgainUnlessOnlyAnOperatorMay(ProviderSafety safety, String state) {
    UUID work = inDoubt(safety);

    assertDone(prove("resolve", work, Evidence.notApplied()));

    assertThat(scene.store.state(work)).isEqualTo(state);
    assertThat(scene.store.permits(work)).isEqualTo("no_effect");
    assertThat(scene.store.dispatch(work, "ambiguous")).isEqualTo("f");
  }

  @Test
  void triedAgainAfterTheProof_hasTheNextAttemptNumber() {
    UUID work = inDoubt(ProviderSafety.RECONCILE_BEFORE_RETRY);
    assertDone(prove("reconcile", work, Evidence.notApplied()));

    assertThat(scene.lease(scope, work).attempt()).isEqualTo(2);

    assertThat(scene.store.permits(work)).isEqualTo("no_effect admitted");
  }

  @Test
  void manualResolution_isRetriedByCommandAlone() {
    UUID work = inDoubt(ProviderSafety.MANUAL_RESOLUTION);
    OneDecision.assertRefused(scene.retry(scope, work), Problem.EVIDENCE_REQUIRED);
    assertDone(prove("resolve", work, Evidence.notApplied()));

    assertDone(scene.retry(scope, work));

    assertThat(scene.store.state(work)).isEqualTo("ready");
    assertThat(scene.lease(scope, work).attempt()).isEqualTo(2);
  }

  @Test
  void notApplied_withoutAnAttemptLeftIsFailed() {
    UUID work = inDoubt(ProviderSafety.PROVIDER_KEYED);

    assertDone(prove("reconcile", work, Evidence.notApplied()));

    assertThat(scene.store.state(work)).isEqualTo("failed");
    assertThat(scene.store.permits(work)).isEqualTo("no_effect");
  }

  @Test
  void notApplied_carriesOutARequestedCancellation() {
    UUID work = inDoubt(ProviderSafety.RECONCILE_BEFORE_RETRY);
    assertDone(scene.cancel(scope, work));
    OneDecision.assertRefused(scene.retry(scope, work), Problem.CANCELLATION_REQUESTED);

    assertDone(prove("reconcile", work, Evidence.notApplied()));

    assertThat(scene.store.state(work)).isEqualTo("canceled");
  }

  /** The last one tells the success; "not applied" speaks for all. */
  @ParameterizedTest
  @CsvSource({"true, unresolved applied, succeeded", "false, no_effect no_effect, canceled"})
  void severalAttemptsInDoubt_areDecidedTogether(boolean applied, String permits, String state) {
    UUID work = scene.workAt(At.LEASED_IN_DOUBT, scope, ProviderSafety.PROVIDER_KEYED);
    assertDone(scene.cancel(scope, work));
    scene.store.expireLease(work);
    scene.settleLost(work);
    assertThat(scene.store.state(work)).isEqualTo("suspended/ambiguous_outcome");

    assertDone(prove("resolve", work, applied ? Evidence.applied(null) : Evidence.notApplied()));

    assertThat(scene.store.permits(work)).isEqualTo(permits);
    assertThat(scene.store.state(work)).isEqualTo(state);
  }

  @Test
  void passedDeadline_leavesReconciliationOpen() {
    UUID work = inDoubt(ProviderSafety.RECONCILE_BEFORE_RETRY);
    scene.store.passDeadline(work);
    OneDecision.assertRefused(scene.retry(scope, work), Problem.DEADLINE_PASSED);

    assertDone(prove("reconcile", work, Evidence.applied(null)));

    assertThat(scene.store.state(work)).isEqualTo("succeeded");
  }

  @Test
  void nothingInDoubt_needsNoEvidence() {
    UUID work = scene.workAt(At.SUSPENDED_FOR_CONTRACT, scope, ProviderSafety.PROVIDER_KEYED);

    assertRefused("resolve", work, Evidence.applied(null), Problem.EVIDENCE_REQUIRED);
    assertRefused("reconcile", work, Evidence.notApplied(), Problem.EVIDENCE_REQUIRED);
  }

  @ParameterizedTest
  @EnumSource(names = {"READY", "READY_IN_DOUBT", "LEASED"})
  void workThatIsNotSuspended_isNotResolvedOrReleased(At at) {
    UUID work = scene.workAt(at, scope, ProviderSafety.IDEMPOTENT);

    assertRefused("resolve", work, Evidence.applied(null), Problem.TRANSITION_REJECTED);
    assertRefused("reconcile", work, Evidence.notApplied(), Problem.TRANSITION_REJECTED);
    String before = scene.store.everythingOf(work);
    OneDecision.assertRefused(scene.release(scope, work), Problem.TRANSITION_REJECTED);
    assertThat(scene.store.everythingOf(work)).isEqualTo(before);
  }

  @ParameterizedTest
  @EnumSource(names = {"SUCCEEDED", "FAILED", "CANCELED"})
  void workThatHasEnded_isNotResolvedOrReleased(At at) {
    UUID work = scene.workAt(at, scope, ProviderSafety.PROVIDER_KEYED);

    assertRefused("resolve", work, Evidence.applied(null), Problem.WORK_TERMINAL);
    OneDecision.assertRefused(scene.release(scope, work), Problem.WORK_TERMINAL);
  }

  @Test
  void workWhoseContractIsThereAgain_isReleased() {
    UUID work = scene.workAt(At.SUSPENDED_FOR_CONTRACT, scope, ProviderSafety.MANUAL_RESOLUTION);

    assertDone(scene.release(scope, work));

    assertThat(scene.store.state(work)).isEqualTo("ready");
    assertThat(scene.lease(scope, work).attempt()).isEqualTo(1);
  }

  /** A Work that may be repeated is suspended only when no attempt is left. */
  private UUID inDoubt(ProviderSafety safety) {
    boolean mayBeRepeated =
        safety == ProviderSafety.IDEMPOTENT || safety == ProviderSafety.PROVIDER_KEYED;
    UUID work =
        scene.store.write(
            scope, OperatorFixture.definition(safety, mayBeRepeated ? ONCE : Store.MUCH_LATER));
    return scene.takeTo(At.SUSPENDED_AMBIGUOUS, scope, work);
  }

  private CommandResult prove(String kind, UUID work, Evidence<String> evidence) {
    return kind.equals("resolve")
        ? scene.resolve(scope, work, evidence)
        : scene.reconcile(scene.ask(scope, work), CONTRACT, evidence);
  }

  private void assertRefused(String kind, UUID work, Evidence<String> evidence, Problem problem) {
    AmbiguousWork asked = kind.equals("resolve") ? null : scene.ask(scope, work);
    String before = scene.store.everythingOf(work);

    OneDecision.assertRefused(
        asked == null
            ? scene.resolve(scope, work, evidence)
            : scene.reconcile(asked, CONTRACT, evidence),
        problem);

    assertThat(scene.store.everythingOf(work)).isEqualTo(before);
  }

  private static String result(UUID work) {
    return scene.store.database.queryValue(
        "SELECT convert_from(result, 'UTF8') FROM durable.permit WHERE work_id = '%s' AND state = 'applied'"
            .formatted(work));
  }
}
