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
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A job does not run before the time that the application requested. */
class StartTimeTest {

  private static final AuditInfo AUDIT = AuditInfo.reason("incident");

  @AutoClose private static final Store store = new Store();

  private final Billing billing = new Billing(store);
  private final WorkContract<String, String> contract =
      Store.definition(ProviderSafety.MANUAL_RESOLUTION, Store.MUCH_LATER);

  @ParameterizedTest
  @EnumSource
  void restoreAndResolution_keepTheStartTime(ProviderSafety safety) {
    WorkContract<String, String> renewal = Store.definition(safety);
    billing.queue().enqueueAndCommit(renewal.request("order", "x").delay(ofDays(30)));
    store.rotateEpoch();

    store.operator().releaseAfterRestore(billing.all(), AUDIT);
    store.operator().resolve(billing.all(), Evidence.notApplied(), AUDIT);
    store.operator().retry(billing.all().withState(WorkState.SUSPENDED), AUDIT);

    assertRunsAfter(ofDays(30), renewal);
  }

  @Test
  void retryOfACanceledJob_keepsTheStartTime() {
    billing.queue().enqueueAndCommit(contract.request("order", "x").delay(ofDays(30)));
    store.operator().cancel(billing.all(), AUDIT);

    store.operator().retry(billing.all().withKey("order"), AUDIT);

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

  private void assertRunsAfter(Duration delay, WorkContract<String, String> type) {
    billing.pass(delay.minusHours(1));
    billing.charge(type);
    assertThat(billing.charges()).isZero();
    billing.pass(ofHours(2));
    billing.charge(type);
    assertThat(billing.charges()).isOne();
  }
}
