package dev.handofffence.failover;

import static dev.handofffence.ProviderSafety.PROVIDER_KEYED;
import static dev.handofffence.ProviderSafety.RECONCILE_BEFORE_RETRY;
import static dev.handofffence.WorkState.CANCELED;
import static dev.handofffence.WorkState.FAILED;
import static dev.handofffence.WorkState.READY;
import static dev.handofffence.WorkState.SUCCEEDED;
import static dev.handofffence.WorkState.SUSPENDED;
import static dev.handofffence.failover.Merchant.AUDIT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import dev.handofffence.Effect;
import dev.handofffence.ProviderSafety;
import dev.handofffence.RetryPolicy;
import dev.handofffence.Work;
import dev.handofffence.fixture.CallerSession;
import dev.handofffence.fixture.DurableDatabase;
import dev.handofffence.operator.AuditInfo;
import dev.handofffence.operator.Consequence;
import dev.handofffence.operator.FailoverView;
import dev.handofffence.operator.FailoverView.Kind;
import dev.handofffence.operator.Preview;
import dev.handofffence.operator.WorkFilter;
import dev.handofffence.operator.WorkOperator;
import dev.handofffence.operator.WorkView;
import dev.handofffence.tools.PermitView;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests how jobs continue after a simulated failover. {@link StandbyFailoverTest} uses real
 * failovers.
 *
 * <p>{@link Merchant} enqueues four jobs per order. Their states and charges are listed in this
 * sequence: IDEMPOTENT, PROVIDER_KEYED, RECONCILE_BEFORE_RETRY, MANUAL_RESOLUTION.
 */
class FailoverRecoveryTest {
  @AutoClose private final DurableDatabase database = DurableDatabase.create();
  private final Merchant merchant =
      new Merchant(
          database.owner(),
          database.pool(DurableDatabase.RUNTIME),
          database.pool(DurableDatabase.DISPATCHER),
          database.pool(DurableDatabase.OPERATOR));
  private final WorkOperator operator = merchant.operator;

  @Test
  void providerKey_findsItsJob() {
    merchant.enqueue("order");
    Work<?, ?> work = merchant.queue.find(Merchant.contract(PROVIDER_KEYED), "order").orElseThrow();

    assertThat(operator.list(WorkFilter.byId(work.providerKey()), 10))
        .extracting(WorkView::workId, WorkView::providerKey)
        .containsExactly(tuple(work.workId(), work.providerKey()));
  }

  /**
   * A failover can rewind the application's sequences, so a different order may get the same job
   * key as an order that the failover lost. The new order must still be charged. Its job has a
   * different payload and therefore a different provider key, so the provider does not treat the
   * charge as a duplicate.
   */
  @Test
  void keyOfALostJob_isChargedAgainOnlyWithAnotherPayload() {
    List<Integer> charges = new ArrayList<>();
    for (String payload : List.of("10 EUR", "10 EUR", "25 EUR")) {
      merchant.queue.enqueueAndCommit(Merchant.contract(PROVIDER_KEYED).request("order", payload));
      merchant.run();
      charges.add(merchant.charges("order").get(1));
      database.executeWithoutTriggers(
          "DELETE FROM durable.handoff; DELETE FROM durable.permit; DELETE FROM durable.work");
      failOver();
    }

    assertThat(charges).containsExactly(1, 1, 2);
  }

  @Tag("slow")
  @Test
  void cancellation_finishesOnlyAFutureJob_andOnlyAfterTheAcknowledgment() {
    merchant.enqueue("due");
    merchant.enqueue("scheduled", Duration.ofDays(2));
    merchant.enqueue("later", Duration.ofDays(2));
    failOver();
    assertThat(merchant.diagnoses()).contains("No worker has connected");
    merchant.cancel("due");
    merchant.cancel("scheduled");
    operator.failovers().acknowledge(1, AUDIT);
    merchant.cancel("later");

    assertThat(merchant.states("due")).containsOnly(SUSPENDED);
    assertThat(merchant.states("scheduled")).containsOnly(SUSPENDED);
    assertThat(merchant.states("later")).containsOnly(CANCELED);
  }

  @Test
  void passedDeadline_doesNotFailAJobThatCouldHaveRun() {
    merchant.enqueue("order");
    database.execute("UPDATE durable.dispatch SET deadline_at = now()");
    failOver();
    merchant.run();

    assertThat(merchant.states("order")).containsOnly(SUSPENDED);
  }

  @Tag("slow")
  @Test
  void expiredIdempotencyWindow_preventsTheResendUntilNoDataLossIsConfirmed() {
    merchant.enqueue("order");
    database.execute("UPDATE durable.dispatch SET due_at = now() - interval '25 hours'");
    failOver();
    merchant.run();
    assertThat(merchant.charges("order")).containsExactly(1, 0, 0, 0);

    assertThat(operator.failovers().confirmNoDataLoss(1, AUDIT).changed()).isEqualTo(3);
    assertThat(operator.failovers().confirmNoDataLoss(1, AUDIT).changed()).isZero();
    merchant.run();
    assertThat(merchant.charges("order")).containsOnly(1);
    assertThat(merchant.diagnoses()).doesNotContain("Failover");
  }

  @Test
  void previewOfNoDataLoss_showsWhatMayBeChargedAgain() {
    merchant.enqueue("old");
    database.execute("UPDATE durable.dispatch SET due_at = now() - interval '25 hours'");
    List.of("recent", "canceled").forEach(merchant::enqueue);
    failOver();
    merchant.cancel("canceled");

    Preview preview = operator.dryRun().failovers().confirmNoDataLoss(1, AUDIT).preview();

    // The key of the old PROVIDER_KEYED job has expired.
    assertThat(preview.consequences())
        .isEqualTo(
            Map.of(
                Consequence.RESENT_SAFELY, 3L,
                Consequence.SENT_TWICE_IF_LOST, 5L,
                Consequence.ENDED, 4L));
    assertThat(preview.jobs()).hasSize(12);
    assertThat(preview.counts()).containsEntry("MANUAL_RESOLUTION queued", 2L);
    assertThat(operator.failovers().list().get(0).isLossless()).isFalse();
  }

  @Tag("slow")
  @Test
  void retryOfAJobThatFinishedBeforeTheFailover_isAmbiguous() {
    merchant.enqueue("order");
    merchant.denied.add("order");
    merchant.run();
    assertThat(merchant.states("order")).containsOnly(FAILED);
    failOver();
    for (WorkView work : operator.list(WorkFilter.all(), 10)) {
      operator.retry(WorkFilter.byId(work.workId()), AUDIT);
    }

    assertThat(merchant.states("order")).containsExactly(READY, READY, SUSPENDED, SUSPENDED);
  }

  /**
   * The former primary may have granted leases that the failover lost. To avoid reusing their
   * generations, the next claim skips 1,000 generations.
   */
  @Tag("slow")
  @Test
  void jobThatIsLeasedAtTheFailover_skipsLeaseGenerationsInItsNextClaim() {
    merchant.queue.enqueueAndCommit(Merchant.contract(PROVIDER_KEYED).request("order", "10 EUR"));
    merchant.afterCharge =
        () -> {
          merchant.afterCharge = () -> {};
          failOver();
          throw new IllegalStateException("timeout");
        };
    merchant.run();
    database.execute("UPDATE durable.dispatch SET due_at = now()");
    merchant.run();

    assertThat(leaseGenerations()).containsExactlyInAnyOrder(1, 1002);
    assertThat(merchant.charges("order")).containsExactly(0, 1, 0, 0);
  }

  /**
   * The former primary may have run a retry that the failover lost. To avoid reusing that retry's
   * lease generation, the next claim skips 1,000 generations.
   */
  @Test
  void retryOfAJobThatFinishedBeforeTheFailover_skipsLeaseGenerations() {
    merchant.queue.enqueueAndCommit(Merchant.contract(PROVIDER_KEYED).request("order", "10 EUR"));
    merchant.denied.add("order");
    merchant.run();
    failOver();
    merchant.denied.clear();
    operator.retry(WorkFilter.byId(operator.list(WorkFilter.all(), 1).get(0).workId()), AUDIT);
    merchant.run();

    assertThat(leaseGenerations()).containsExactlyInAnyOrder(1, 1002);
  }

  @Test
  void recordingAFailover_changesNoJobButMakesItsEffectUnknown() {
    merchant.enqueue("order");
    String versions = "SELECT string_agg(xmin::text, ' ' ORDER BY work_id) FROM durable.dispatch";
    String before = database.queryValue(versions);
    failOver();

    database.execute("SELECT durable.check_server()");

    assertThat(operator.failovers().list()).hasSize(1);
    assertThat(database.queryValue(versions)).isEqualTo(before);
    assertThat(merchant.states("order")).containsOnly(READY);
    assertThat(operator.list(WorkFilter.all(), 10))
        .extracting(WorkView::effect)
        .containsOnly(Effect.UNKNOWN);
  }

  /** A request of the former primary may still be on its way to the provider. */
  @Test
  void reconciler_isNotCalledBeforeItsJobIsReviewed() throws SQLException {
    merchant.queue.enqueueAndCommit(
        Merchant.contract(RECONCILE_BEFORE_RETRY).request("order", "10 EUR"));
    merchant.afterCharge =
        () -> {
          throw new IllegalStateException("timeout");
        };
    merchant.run();
    database.execute(Merchant.RECONCILE_NOW);
    failOver();

    try (CallerSession other = CallerSession.open(database.superuser())) {
      // This lock delays the review, but not the claim for a reconciler.
      other.execute("SELECT FROM durable.work FOR NO KEY UPDATE");
      merchant.run();
    }
    merchant.run();

    assertThat(merchant.lookups).hasValue(0);
    database.execute(Merchant.RECONCILE_NOW);
    merchant.run();
    assertThat(merchant.lookups).hasValue(1);
    assertThat(operator.list(WorkFilter.byState(SUCCEEDED), 10)).hasSize(1);
  }

  @Test
  void workerWithoutJobs_detectsTheFailover() {
    failOver();
    merchant.run();

    assertThat(operator.failovers().list()).hasSize(1);
  }

  /**
   * Although the job is not due, it may have run: an operator could have retried it early on the
   * former primary.
   */
  @Tag("slow")
  @Test
  void jobInARetryDelay_becomesAmbiguousAndKeepsItsDelay() {
    var retryAfterThreeDays =
        RetryPolicy.maxAttempts(2).backoff(Duration.ofDays(3), Duration.ofDays(3)).jitter(0);
    for (ProviderSafety safety : ProviderSafety.values()) {
      merchant.queue.enqueueAndCommit(
          Merchant.contract(safety).request("order", "10 EUR").retryPolicy(retryAfterThreeDays));
    }
    merchant.unreachable = true;
    merchant.run();
    merchant.unreachable = false;
    var dueTimes = operator.list(WorkFilter.all(), 10).stream().map(WorkView::dueAt).toList();
    failOver();
    merchant.run();

    // The idempotency window of the keyed job ends before the job is due.
    assertThat(merchant.states("order")).containsExactly(READY, SUSPENDED, SUSPENDED, SUSPENDED);
    WorkView keyed = operator.list(WorkFilter.all().contract("PROVIDER_KEYED"), 1).get(0);
    assertThat(keyed.repeatUntil().orElseThrow()).isBefore(keyed.notBefore().orElseThrow());

    assertThat(operator.failovers().confirmNoDataLoss(1, AUDIT).changed()).isEqualTo(4);
    merchant.run();
    assertThat(merchant.states("order")).containsOnly(READY);
    assertThat(operator.list(WorkFilter.all(), 10))
        .map(WorkView::dueAt)
        .containsExactlyInAnyOrderElementsOf(dueTimes);
    assertThat(merchant.charges("order")).containsOnly(0);
  }

  @Tag("slow")
  @Test
  void confirmNoDataLoss_leavesAJobAmbiguousIfItsAttemptTimedOut() {
    merchant.afterCharge =
        () -> {
          throw new IllegalStateException("timeout");
        };
    merchant.enqueue("before");
    merchant.run();
    merchant.enqueue("after");
    failOver();
    merchant.run();

    assertThat(operator.failovers().confirmNoDataLoss(1, AUDIT).changed()).isEqualTo(2);
    assertThat(operator.list(WorkFilter.all(), 10)).filteredOn(WorkView::isAmbiguous).hasSize(6);
  }

  @Test
  void confirmNoDataLoss_leavesAJobAmbiguousUntilEveryFailoverIsConfirmed() {
    merchant.enqueue("order");
    for (int i = 0; i < 3; i++) {
      failOver();
      // As a side effect, this call detects and records the failover without running a job.
      merchant.store.detectSnapshots(false, AuditInfo.reason("test").actor("olga"));
    }

    assertThat(operator.failovers().confirmNoDataLoss(3, AUDIT).changed()).isZero();
    assertThat(operator.failovers().confirmNoDataLoss(2, AUDIT).changed()).isZero();
    assertThat(operator.failovers().confirmNoDataLoss(1, AUDIT).changed()).isEqualTo(4);
    assertThat(merchant.states("order")).containsOnly(READY);
  }

  /**
   * For a {@code RECONCILE_BEFORE_RETRY} contract, the replay period ends once an operator has
   * acknowledged the failover and an hour has passed since the failover was detected.
   */
  @Tag("slow")
  @Test
  void newJobs_areReconciledFirstDuringTheReplayPeriod() {
    failOver();
    merchant.enqueue("scheduled", Duration.ofDays(1));
    merchant.review();
    // The keyed job is due after the key of a lost job would have expired.
    assertThat(merchant.states("scheduled"))
        .containsExactly(READY, SUSPENDED, SUSPENDED, SUSPENDED);
    assertThat(merchant.diagnoses()).contains("Failover 1 (promotion)");
    operator.failovers().acknowledge(1, AUDIT);
    assertThat(operator.failovers().list().get(0).actor()).contains("olga");
    FailoverView failover = operator.failovers().list().get(0);
    assertThat(failover.replayPeriodEndsAt()).contains(failover.detectedAt().plusSeconds(3_600));
    merchant.enqueue("soon");
    merchant.review();
    assertThat(merchant.states("soon")).containsExactly(READY, READY, SUSPENDED, SUSPENDED);
    database.execute("UPDATE durable.failover SET detected_at = now() - interval '61 minutes'");
    merchant.enqueue("later");
    merchant.review();
    assertThat(merchant.states("later")).containsOnly(READY);

    database.execute(Merchant.RECONCILE_NOW);
    merchant.run();
    merchant.run();
    assertThat(merchant.charges("soon")).containsExactly(1, 1, 1, 0);
    assertThat(merchant.charges("scheduled")).containsOnly(0);
  }

  @Tag("slow")
  @Test
  void hiddenTimeline_isReportedAndSnapshotDetectionFindsRestarts() {
    database.execute(
        "REVOKE EXECUTE ON FUNCTION pg_current_wal_lsn, pg_control_system FROM PUBLIC");
    database.execute("UPDATE durable.server SET timeline = NULL, system_id = NULL");
    merchant.store.declareSynchronousReplication(true, AuditInfo.reason("test").actor("olga"));
    assertThat(merchant.diagnoses())
        .contains("does not expose its WAL timeline", "synchronous_standby_names is empty");
    merchant.store.detectSnapshots(true, AuditInfo.reason("test").actor("olga"));
    merchant.enqueue("order");
    assertThat(operator.failovers().list()).isEmpty();

    database.execute("UPDATE durable.server_start SET server_started_at = '2000-01-01'");
    merchant.run();
    assertThat(operator.failovers().list())
        .extracting(FailoverView::kind)
        .containsExactly(Kind.RESTART);
  }

  @Test
  void invalidCommands_areRejected() {
    assertThatThrownBy(() -> operator.failovers().confirmNoDataLoss(7, AUDIT))
        .hasMessageContaining("failover 7 does not exist");
  }

  private List<Integer> leaseGenerations() {
    WorkView job = operator.list(WorkFilter.all(), 1).get(0);
    return operator.tools().details(job).permits().stream()
        .map(PermitView::leaseGeneration)
        .toList();
  }

  /** Simulates a failover by making the recorded WAL timeline differ from the server's. */
  private void failOver() {
    database.execute("UPDATE durable.server SET timeline = 0");
  }
}
