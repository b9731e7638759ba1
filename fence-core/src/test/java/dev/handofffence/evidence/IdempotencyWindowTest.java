package dev.handofffence.evidence;

import static java.time.Duration.ofDays;
import static java.time.Duration.ofHours;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.handofffence.Evidence;
import dev.handofffence.ProviderSafety;
import dev.handofffence.RescheduleResult;
import dev.handofffence.RetryPolicy;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkExit;
import dev.handofffence.WorkState;
import dev.handofffence.fixture.Billing;
import dev.handofffence.fixture.DatabaseClock;
import dev.handofffence.fixture.Store;
import dev.handofffence.operator.AuditInfo;
import dev.handofffence.operator.CommandResult;
import dev.handofffence.operator.SuspendReason;
import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/**
 * Tests that an ambiguous job is never retried once its idempotency window has ended. The window
 * lasts 24 hours by default. The provider may have forgotten the idempotency key after that time
 * and would charge again.
 */
class IdempotencyWindowTest {

  private static final AuditInfo AUDIT = AuditInfo.reason("incident");

  @AutoClose private final Store store = new Store(DatabaseClock.RUNNING);

  /** Runs due jobs against a fake payment provider and simulates elapsed time. */
  private final Billing billing = new Billing(store);

  @Test
  void workersDownPastTheWindow_jobIsSuspended() {
    WorkContract<String, String> contract = loseResponse(Store.LONG_BACKOFF);

    assertNotRepeatedAfter(ofHours(46), contract);
  }

  @Test
  void backoffBeyondTheWindow_suspendsTheJob() {
    WorkContract<String, String> contract =
        loseResponse(RetryPolicy.maxAttempts(3).backoff(ofDays(3), ofDays(4)));

    assertNotRepeatedAfter(ofDays(3), contract);
  }

  @Test
  void laterAmbiguousAttempts_doNotExtendTheWindow() {
    WorkContract<String, String> contract = loseResponse(Store.LONG_BACKOFF);
    billing.advance(ofHours(20));
    billing.chargeAndLoseResponse(contract);
    assertThat(billing.job("order").attempt()).isEqualTo(2);

    assertNotRepeatedAfter(ofHours(5), contract);
  }

  @Test
  void attemptThatCouldOutlastTheWindow_doesNotStart() {
    WorkContract<String, String> contract = loseResponse(Store.LONG_BACKOFF);

    assertNotRepeatedAfter(ofHours(24).minus(contract.timeout()), contract);
  }

  @Test
  void operatorRetryPastTheWindow_isRefused() {
    WorkContract<String, String> contract = loseResponse(RetryPolicy.maxAttempts(1));
    billing.advance(ofDays(30));

    CommandResult result = store.operator().retry(billing.all().key("order"), AUDIT);

    assertNotRepeatedAfter(Duration.ZERO, contract);
    assertThat(result).hasToString("0 changed, 1 refused with DUR130");
  }

  @Test
  void delayedJobStartedEarly_windowStartsAtTheAttempt() {
    WorkContract<String, String> contract = keyed(Store.LONG_BACKOFF.maxAge(ofHours(20)));
    billing.queue().enqueueAndCommit(contract.request("order", "x").delay(ofDays(7)));
    store.operator().retry(billing.all().key("order"), AUDIT);
    billing.chargeAndLoseResponse(contract);

    assertNotRepeatedAfter(ofHours(25), contract);
  }

  @Test
  void rotation_windowStartsAtTheDueTime() {
    WorkContract<String, String> contract = keyed(Store.LONG_BACKOFF);
    billing.queue().enqueueAndCommit(contract.request("old", "x"));
    billing.advance(ofHours(25));
    billing.queue().enqueueAndCommit(contract.request("recent", "x"));
    store.rotateEpoch();

    billing.charge(contract);

    assertThat(billing.job("old").state()).isEqualTo(WorkState.SUSPENDED);
    assertThat(billing.job("recent").state()).isEqualTo(WorkState.SUCCEEDED);
  }

  @Test
  void evidenceOfNoEffect_startsANewWindowAndKeepsTheRetryBudget() {
    WorkContract<String, String> contract =
        keyed(RetryPolicy.during(ofDays(1)).backoff(ofHours(1), ofHours(1)));
    billing.queue().enqueueAndCommit(contract.request("order", "x"));
    billing.exitWith(contract, WorkExit.ambiguous("timeout"));
    billing.advance(ofDays(3));
    billing.charge(contract);
    billing.advance(ofDays(3));

    store.operator().resolve(billing.all(), Evidence.ruledOut(), AUDIT);
    billing.chargeAndLoseResponse(contract);
    billing.advance(ofHours(1));
    billing.charge(contract);

    assertThat(billing.job("order").state()).isEqualTo(WorkState.SUCCEEDED);
    assertThat(billing.charges()).isOne();
  }

  @Test
  void snoozePastTheWindow_suspendsTheJob() {
    WorkContract<String, String> contract = loseResponse(Store.LONG_BACKOFF);
    billing.advance(ofHours(1));
    billing.exitWith(contract, WorkExit.snooze("not_ready", ofDays(1)));

    assertNotRepeatedAfter(ofDays(1), contract);
  }

  @Test
  void reschedulePastTheWindow_isRefused() {
    WorkContract<String, String> contract = loseResponse(Store.LONG_BACKOFF);

    assertThat(billing.queue().reschedule(contract, "order", Instant.now().plus(ofDays(1))))
        .isEqualTo(RescheduleResult.TOO_LATE);
  }

  @Test
  void declaredWindow_replacesTheDefault() {
    WorkContract<String, String> contract = keyed(Store.LONG_BACKOFF).idempotencyWindow(ofHours(6));
    billing.queue().enqueueAndCommit(contract.request("order", "x"));
    billing.chargeAndLoseResponse(contract);

    assertNotRepeatedAfter(ofHours(5), contract);
    assertThat(billing.job("order").suspendReason())
        .contains(SuspendReason.RECONCILIATION_REQUIRED);
  }

  @Test
  void unusableWindow_isRejected() {
    assertThatThrownBy(() -> keyed(Store.SHORT_BACKOFF).idempotencyWindow(ofHours(1)))
        .hasMessageContaining("timeout (1 hour) must be shorter");
    assertThatThrownBy(() -> keyed(Store.SHORT_BACKOFF).timeout(ofDays(2)))
        .hasMessageContaining("idempotencyWindow (1 day)");
    assertThatThrownBy(
            () -> Store.testContract(ProviderSafety.IDEMPOTENT).idempotencyWindow(ofDays(1)))
        .hasMessageContaining("requires PROVIDER_KEYED");
  }

  private void assertNotRepeatedAfter(Duration time, WorkContract<String, String> contract) {
    billing.advance(time);
    billing.charge(contract);
    assertThat(billing.charges()).isOne();
    assertThat(billing.job("order").state()).isEqualTo(WorkState.SUSPENDED);
  }

  /**
   * Enqueues a job and runs one attempt, in which the charge succeeds but the response is lost.
   * Returns the job's contract.
   */
  private WorkContract<String, String> loseResponse(RetryPolicy policy) {
    WorkContract<String, String> contract = keyed(policy);
    billing.queue().enqueueAndCommit(contract.request("order", "x"));
    billing.chargeAndLoseResponse(contract);
    return contract;
  }

  private static WorkContract<String, String> keyed(RetryPolicy policy) {
    return Store.testContract(ProviderSafety.PROVIDER_KEYED, policy);
  }
}
