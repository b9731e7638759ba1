package dev.handofffence.operator;

import static dev.handofffence.fixture.OneDecision.TICKET;
import static dev.handofffence.fixture.OneDecision.about;
import static dev.handofffence.fixture.OneDecision.assertDone;
import static dev.handofffence.fixture.OneDecision.assertRefused;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.handofffence.Evidence;
import dev.handofffence.Problem;
import dev.handofffence.ProviderSafety;
import dev.handofffence.WorkState;
import dev.handofffence.fixture.Background;
import dev.handofffence.fixture.Store;
import dev.handofffence.fixture.Waits;
import dev.handofffence.fixture.WorkRows;
import dev.handofffence.internal.dispatch.Claim;
import dev.handofffence.internal.dispatch.Exit;
import dev.handofffence.internal.dispatch.Leases;
import dev.handofffence.internal.dispatch.Outcomes;
import dev.handofffence.internal.jdbc.UnusableStoreException;
import dev.handofffence.operator.OperatorFixture.At;
import java.sql.Connection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** After a rotation Work of the old epoch waits, without being written to, until it is released. */
class EpochReleaseTest {

  private final OperatorFixture scene = new OperatorFixture();
  private final String scope = Store.newScope();

  @AfterEach
  void close() {
    scene.close();
  }

  @Test
  void workOfTheOldEpoch_countsAsSuspendedAndRunsAfterItsRelease() {
    UUID work = scene.ready(scope, ProviderSafety.MANUAL_RESOLUTION);
    String before = scene.store.everythingOf(work);
    scene.store.rotateEpoch();
    assertThat(scene.store.state(work)).isEqualTo("suspended/epoch_changed");
    assertThat(scene.store.everythingOf(work)).isEqualTo(before);

    assertDone(release(false));

    assertThat(scene.store.state(work)).isEqualTo("ready");
    assertThat(scene.store.history(work)).isEqualTo("enqueued release:ready");
    scene.end(scene.lease(scope, work), Exit.SUCCEEDED);
    assertThat(scene.store.state(work)).isEqualTo("succeeded");
  }

  @Test
  void workThatIsDueLater_isNotHurriedByARelease() {
    UUID work = scene.workAt(At.READY_IN_DOUBT, scope, ProviderSafety.IDEMPOTENT);
    String due = scene.store.dispatch(work, "due_at");
    scene.store.rotateEpoch();

    assertDone(release(true));

    assertThat(scene.store.dispatch(work, "due_at")).isEqualTo(due);
  }

  /** The backup may be older than an effect, so that the store has no permit of it. */
  @ParameterizedTest
  @CsvSource({
    "IDEMPOTENT, ready",
    "PROVIDER_KEYED, ready",
    "RECONCILE_BEFORE_RETRY, suspended/reconciliation_required",
    "MANUAL_RESOLUTION, suspended/manual_resolution",
  })
  void workOfARestoredStore_isRepeatedOnlyWhereThatIsSafe(ProviderSafety safety, String state) {
    UUID one = scene.ready(scope, safety);
    UUID two = scene.ready(scope, safety);
    scene.store.rotateEpoch();

    assertDone(scene.release(scope, one));
    assertDone(release(true));

    for (UUID work : List.of(one, two)) {
      assertThat(scene.store.state(work)).isEqualTo(state);
      assertThat(scene.store.dispatch(work, "ambiguous")).isEqualTo("t");
      assertThat(scene.store.dispatch(work, "reconcile_at IS NOT NULL"))
          .isEqualTo(safety == ProviderSafety.RECONCILE_BEFORE_RETRY ? "t" : "f");
    }
  }

  @Test
  void cancellationAfterARestore_doesNotSayThatNothingWasSent() {
    UUID work = scene.ready(scope, ProviderSafety.PROVIDER_KEYED);
    scene.store.rotateEpoch();

    assertDone(scene.cancel(scope, work));

    assertThat(scene.store.state(work)).isEqualTo("suspended/ambiguous_outcome");
    assertThat(scene.store.isCancelRequested(work)).isTrue();
  }

  @Test
  void effectWhosePermitWasLost_isKeptByEvidence() {
    UUID work = scene.ready(scope, ProviderSafety.PROVIDER_KEYED);
    scene.store.rotateEpoch();

    assertDone(scene.resolve(scope, work, Evidence.applied(null)));

    assertThat(scene.store.state(work)).isEqualTo("succeeded");
    assertThat(scene.store.permits(work)).isEqualTo("applied");
    assertThat(scene.store.history(work)).isEqualTo("enqueued resolve:succeeded succeeded:resolve");
  }

  /** What was restored may have run again since the backup, and succeeded. */
  @Test
  void workThatEndedBeforeTheRotation_runsAgainOnlyWhereThatIsSafe() {
    UUID safe = scene.workAt(At.FAILED, scope, ProviderSafety.IDEMPOTENT);
    UUID strict = scene.workAt(At.FAILED, scope, ProviderSafety.RECONCILE_BEFORE_RETRY);
    scene.store.rotateEpoch();

    assertDone(scene.retry(scope, safe));
    assertDone(scene.retry(scope, strict));

    assertThat(scene.store.state(safe)).isEqualTo("ready");
    assertThat(scene.store.state(strict)).isEqualTo("suspended/reconciliation_required");
  }

  /** The old server's clock was ahead: the end has a later time than the rotation. */
  @Test
  void clockOfTheRestoredServer_doesNotDecideWhatIsSafe() {
    UUID strict = scene.workAt(At.FAILED, scope, ProviderSafety.MANUAL_RESOLUTION);
    scene.store.change("work", strict, "finished_at = clock_timestamp() + interval '8 hours'");
    scene.store.rotateEpoch();

    assertDone(scene.retry(scope, strict));

    assertThat(scene.store.state(strict)).isEqualTo("suspended/manual_resolution");
  }

  /** Its worker may still be at it; the end of the lease decides as always. */
  @ParameterizedTest
  @EnumSource(names = {"PROVIDER_KEYED", "MANUAL_RESOLUTION"})
  void leasedWork_isTakenOverAsItIs(ProviderSafety safety) {
    UUID work = scene.workAt(At.LEASED, scope, safety);
    scene.store.rotateEpoch();

    assertDone(release(false));

    assertThat(scene.store.state(work)).isEqualTo("leased");
    scene.store.expireLease(work);
    scene.settleLost(work);
    assertThat(scene.store.state(work))
        .isEqualTo(
            safety == ProviderSafety.PROVIDER_KEYED ? "ready" : "suspended/manual_resolution");
  }

  @Test
  void claimOfTheOldEpoch_isLostForGood() throws Exception {
    UUID work = scene.ready(scope, ProviderSafety.PROVIDER_KEYED);
    Claim old = scene.lease(scope, work);
    Leases before = new Leases(scene.store.identity(), old.leaseOwner());
    scene.store.rotateEpoch();
    assertDone(release(false));

    try (Connection connection = scene.store.database.runtime().getConnection()) {
      assertThatThrownBy(
              () ->
                  before.finishOne(
                      connection, Outcomes.succeeded(old, null), Duration.ofSeconds(5)))
          .isInstanceOfSatisfying(
              UnusableStoreException.class,
              e -> assertThat(e.problem()).isEqualTo(Problem.EPOCH_MISMATCH));
    }
    assertThat(scene.store.state(work)).isEqualTo("leased");
  }

  @Test
  void suspendedWork_keepsItsReasonAndBelongsToTheNewEpoch() {
    UUID work = scene.workAt(At.SUSPENDED_AMBIGUOUS, scope, ProviderSafety.RECONCILE_BEFORE_RETRY);
    scene.store.rotateEpoch();
    assertThat(scene.store.state(work)).isEqualTo("suspended/reconciliation_required");

    assertDone(release(false));
    assertThat(release(false)).hasToString("0 changed");

    assertThat(scene.store.state(work)).isEqualTo("suspended/reconciliation_required");
    assertThat(scene.store.dispatch(work, "epoch_no = (SELECT epoch_no FROM durable.store)"))
        .isEqualTo("t");
  }

  @Test
  void workThatEndsWhileItsLockIsWaitedFor_isLeftAsItIs() throws Exception {
    UUID work = scene.ready(scope, ProviderSafety.IDEMPOTENT);
    scene.store.rotateEpoch();
    try (Connection rival = scene.store.database.superuser().getConnection();
        var statement = rival.createStatement()) {
      rival.setAutoCommit(false);
      statement.execute(
          "UPDATE durable.work SET final_state = 'canceled', finished_at = clock_timestamp(), revision = 2");
      statement.execute("DELETE FROM durable.dispatch");
      Background<CommandResult> release = Background.start(() -> release(true));
      Waits.untilWaiting(scene.store.database, 1);
      rival.commit();

      assertRefused(release.result(), Problem.WORK_TERMINAL);
    }
    assertThat(scene.store.state(work)).isEqualTo("canceled");
  }

  @Test
  void release_worksInBatchesThatCanBeRepeated() {
    WorkRows.of(
            scene.store.database, OperatorFixture.definition(ProviderSafety.IDEMPOTENT, Store.SOON))
        .in(scope)
        .write(1_100);
    UUID other = scene.ready(Store.newScope(), ProviderSafety.IDEMPOTENT);
    scene.store.rotateEpoch();
    AuditInfo first = TICKET.commandId("restored");
    List<Long> batches = new ArrayList<>();
    WorkOperator dying =
        scene
            .operator()
            .onProgress(
                done -> {
                  batches.add(done.changed());
                  throw new IllegalStateException("killed");
                });
    assertThatThrownBy(() -> dying.releaseAfterRestore(ofScope(), first)).hasMessage("killed");
    assertThat(batches.get(0)).isBetween(1L, 1_099L);

    assertThat(scene.operator().releaseAfterRestore(ofScope(), first)).hasToString("1100 changed");
    assertThat(scene.operator().releaseAfterRestore(ofScope(), first)).hasToString("1100 changed");
    UUID work = scene.operator().list(WorkFilter.byState(WorkState.READY), 1).get(0).workId();
    assertRefused(
        scene.operator().releaseAfterRotation(about(scope, work), first),
        Problem.IDEMPOTENCY_CONFLICT);

    assertThat(
            scene.store.database.queryValue(
                "SELECT count(*) FROM durable.work_state WHERE state = 'ready'"))
        .isEqualTo("1100");
    assertThat(scene.store.state(other)).isEqualTo("suspended/epoch_changed");
  }

  @Test
  void disabledScope_releasesNothing() {
    UUID work = scene.ready(scope, ProviderSafety.PROVIDER_KEYED);
    scene.store.rotateEpoch();
    scene.operator().disableScope(scope, TICKET);

    assertRefused(scene.release(scope, work), Problem.SCOPE_DISABLED);
    assertThat(release(true).changed()).isZero();
  }

  /** Releases all of the scope. */
  private CommandResult release(boolean wasRestored) {
    return wasRestored
        ? scene.operator().releaseAfterRestore(ofScope(), TICKET)
        : scene.operator().releaseAfterRotation(ofScope(), TICKET);
  }

  private WorkFilter ofScope() {
    return WorkFilter.all().withScope(scope);
  }
}
