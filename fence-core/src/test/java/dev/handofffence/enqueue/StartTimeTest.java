package dev.handofffence.enqueue;

import static java.time.Duration.ofDays;
import static java.time.Duration.ofHours;
import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.ProviderSafety;
import dev.handofffence.RescheduleResult;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkExit;
import dev.handofffence.WorkQueue;
import dev.handofffence.fixture.Billing;
import dev.handofffence.fixture.DatabaseClock;
import dev.handofffence.fixture.Store;
import dev.handofffence.operator.AuditInfo;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that a job does not run before the time that the application requested. */
class StartTimeTest {

  private static final AuditInfo AUDIT = AuditInfo.reason("incident");

  @AutoClose private final Store store = new Store(DatabaseClock.RUNNING);

  /** Runs due jobs against a fake payment provider and simulates elapsed time. */
  private final Billing billing = new Billing(store);

  private final WorkContract<String, String> contract =
      Store.testContract(ProviderSafety.MANUAL_RESOLUTION, Store.LONG_BACKOFF);

  @ParameterizedTest
  @EnumSource
  void rotation_keepsTheStartTime(ProviderSafety safety) {
    WorkContract<String, String> renewal = Store.testContract(safety);
    billing.queue().enqueueAndCommit(renewal.request("order", "x").delay(ofDays(30)));

    store.rotateEpoch();
    var failovers = store.operator().failovers();
    failovers.acknowledge(failovers.list().get(0).id(), AUDIT);

    assertRunsAfter(ofDays(30), renewal);
    store.confirmNoDataLoss(); // ends the replay period for the next test
  }

  @Test
  void retryOfACanceledJob_keepsTheStartTime() {
    billing.queue().enqueueAndCommit(contract.request("order", "x").delay(ofDays(30)));
    store.operator().cancel(billing.all(), AUDIT);

    store.operator().retry(billing.all().key("order").includingCanceled(), AUDIT);

    assertRunsAfter(ofDays(30), contract);
  }

  @Test
  void negativeDelay_runsImmediately() {
    billing.queue().enqueueAndCommit(contract.request("order", "x").delay(Duration.ofMillis(-1)));

    billing.charge(contract);

    assertThat(billing.charges()).isOne();
  }

  @Test
  void delayOfYears_isAccepted() {
    billing.queue().enqueueAndCommit(contract.request("order", "x").delay(ofDays(730)));

    assertRunsAfter(ofDays(730), contract);
  }

  @Test
  void runAt_delaysTheJob() {
    billing
        .queue()
        .enqueueAndCommit(contract.request("order", "x").runAt(Instant.now().plus(ofDays(3))));

    assertRunsAfter(ofDays(3), contract);
  }

  @Test
  void extremeTimes_areAccepted() {
    Instant last = Instant.parse("9999-12-31T23:59:59.999999Z");
    billing.queue().enqueueAndCommit(contract.request("future", "x").runAt(last));
    billing.queue().enqueueAndCommit(contract.request("past", "x").runAt(Instant.MIN));

    billing.charge(contract);

    assertThat(billing.charges()).isOne();
    assertThat(billing.job("future").dueAt()).contains(last);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 9})
  void reschedule_movesTheJob(int days) {
    billing.queue().enqueueAndCommit(contract.request("order", "x").delay(ofDays(5)));

    assertThat(reschedule(billing.queue(), days)).isEqualTo(RescheduleResult.RESCHEDULED);

    assertRunsAfter(ofDays(days), contract);
  }

  @Test
  void uncommittedReschedule_blocksClaimsAndCanBeRolledBack() throws SQLException {
    billing.queue().enqueueAndCommit(contract.request("order", "x"));
    try (Connection transaction = store.database.runtime().getConnection()) {
      transaction.setAutoCommit(false);
      reschedule(billing.queue().in(transaction), 3);
      billing.charge(contract);
      assertThat(billing.charges()).isZero();
      transaction.rollback();
    }

    billing.charge(contract);

    assertThat(billing.charges()).isOne();
  }

  @Test
  void reschedule_reportsWhyTheJobWasNotMoved() {
    WorkQueue queue = billing.queue();
    assertThat(reschedule(queue, 1)).isEqualTo(RescheduleResult.NOT_FOUND);
    queue.enqueueAndCommit(contract.request("order", "x").deadline(Instant.now().plus(ofDays(2))));
    assertThat(reschedule(queue, 3)).isEqualTo(RescheduleResult.TOO_LATE);

    store
        .worker(contract, work -> WorkExit.failedWithoutEffect(reschedule(queue, 1).name()))
        .runOnce(1, Duration.ofMinutes(5));

    assertThat(billing.job("order").code()).contains("NOT_READY");
    assertThat(reschedule(queue, 1)).isEqualTo(RescheduleResult.FINISHED);
  }

  @Test
  void bulkReschedule_skipsJobsWithAFutureStartTime() {
    billing.queue().enqueueAndCommit(contract.request("due", "x"));
    billing.queue().enqueueAndCommit(contract.request("renewal", "x").delay(ofDays(30)));

    store.operator().reschedule(billing.all(), Instant.now().plus(ofDays(1)), AUDIT);

    assertRunsAfter(ofDays(1), contract);
  }

  private RescheduleResult reschedule(WorkQueue queue, int days) {
    return queue.reschedule(contract, "order", Instant.now().plus(ofDays(days)));
  }

  /**
   * Asserts that the job does not run an hour before the delay ends, and does run an hour after.
   */
  private void assertRunsAfter(Duration delay, WorkContract<String, String> jobContract) {
    billing.advance(delay.minusHours(1));
    billing.charge(jobContract);
    assertThat(billing.charges()).isZero();
    billing.advance(ofHours(2));
    billing.charge(jobContract);
    assertThat(billing.charges()).isOne();
  }
}
