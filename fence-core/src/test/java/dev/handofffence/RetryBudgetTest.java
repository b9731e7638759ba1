package dev.handofffence;

import static java.time.Duration.ofDays;
import static java.time.Duration.ofHours;
import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.fixture.Billing;
import dev.handofffence.fixture.Store;
import dev.handofffence.operator.AuditInfo;
import java.time.Duration;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** Only failed attempts and their backoff use the retry budget. */
class RetryBudgetTest {

  private static final RetryPolicy ONE_DAY =
      RetryPolicy.during(ofDays(1)).backoff(ofHours(20), ofHours(20));
  private static final AuditInfo AUDIT = AuditInfo.reason("incident");

  @AutoClose private static final Store store = new Store();

  private final Billing billing = new Billing(store);
  private final WorkContract<String, String> contract =
      Store.definition(ProviderSafety.MANUAL_RESOLUTION, ONE_DAY);

  @Test
  void jobThatWaitedAWeek_hasItsWholeBudget() {
    enqueue();

    assertThat(failAfter(ofDays(7))).isEqualTo(WorkState.READY);
    assertThat(failAfter(ofHours(20))).isEqualTo(WorkState.FAILED);
  }

  @Test
  void waitingBetweenAttempts_usesNoBudget() {
    billing
        .queue()
        .enqueueAndCommit(contract.request("order", "x").retryPolicy(ONE_DAY.maxAge(ofHours(45))));
    failAfter(Duration.ZERO);

    assertThat(failAfter(ofDays(7))).isEqualTo(WorkState.READY);
    assertThat(failAfter(ofDays(7))).isEqualTo(WorkState.FAILED);
  }

  @Test
  void operatorRetry_grantsANewBudget() {
    enqueue();
    failAfter(Duration.ZERO);
    assertThat(failAfter(ofHours(20))).isEqualTo(WorkState.FAILED);
    billing.pass(ofDays(3));

    assertThat(store.operator().retry(billing.all(), AUDIT)).hasToString("1 changed");

    assertThat(failAfter(Duration.ZERO)).isEqualTo(WorkState.READY);
  }

  @Test
  void timeoutResolvedDaysLater_canBeRetried() {
    enqueue();
    billing.exitWith(contract, WorkExit.ambiguous("timeout"));
    billing.pass(ofDays(3));

    store.operator().resolve(billing.all(), Evidence.notApplied(), AUDIT);
    store.operator().retry(billing.all(), AUDIT);
    billing.charge(contract);

    assertThat(billing.charges()).isOne();
  }

  @Test
  void longDelayedJobThatFailed_canBeRetried() {
    billing.queue().enqueueAndCommit(contract.request("order", "x").delay(ofDays(2)));
    billing.pass(ofDays(2));
    billing.exitWith(contract, WorkExit.failedWithoutEffect("bad_credentials"));

    store.operator().retry(billing.all().withKey("order"), AUDIT);
    billing.charge(contract);

    assertThat(billing.charges()).isOne();
  }

  private void enqueue() {
    billing.queue().enqueueAndCommit(contract.request("order", "x"));
  }

  private WorkState failAfter(Duration time) {
    billing.pass(time);
    billing.exitWith(contract, WorkExit.retryBeforeEffect("http_503"));
    return billing.job("order").state();
  }
}
