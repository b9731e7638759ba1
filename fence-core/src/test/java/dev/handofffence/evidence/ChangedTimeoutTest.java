package dev.handofffence.evidence;

import static java.time.Duration.ofHours;
import static java.time.Duration.ofMinutes;
import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.Problem;
import dev.handofffence.ProviderSafety;
import dev.handofffence.RetryPolicy;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkState;
import dev.handofffence.fixture.Billing;
import dev.handofffence.fixture.DatabaseClock;
import dev.handofffence.fixture.Store;
import dev.handofffence.operator.AuditInfo;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests that a repetition fits into its window of 24 hours, whichever release runs it. */
class ChangedTimeoutTest {

  private static final AuditInfo AUDIT = AuditInfo.reason("incident");

  @AutoClose private final Store store = new Store(DatabaseClock.RUNNING);

  private final Billing billing = new Billing(store);
  private final WorkContract<String, String> contract =
      Store.testContract(ProviderSafety.PROVIDER_KEYED, Store.LONG_BACKOFF);

  /** The numbers are timeouts in hours. Four hours of the window remain for the repetition. */
  @ParameterizedTest
  @CsvSource({
    "1, 1, 3, SUCCEEDED",
    "1, 1, 5, SUSPENDED",
    "5, 1, 1, SUCCEEDED",
    "5, 1, 5, SUSPENDED",
    "1, 5, 1, SUSPENDED"
  })
  void repetition_needsRoomForTheTimeoutsOfTheLastClaimAndItsOwn(
      int enqueued, int first, int second, WorkState expected) {
    enqueue(contract.timeout(ofHours(enqueued)));
    billing.chargeAndLoseResponse(contract.timeout(ofHours(first)));
    billing.advance(ofHours(20));

    billing.charge(contract.timeout(ofHours(second)));

    assertThat(billing.job("order").state()).isEqualTo(expected);
    assertThat(billing.charges()).isOne();
  }

  @Test
  void windowThatIsShorterThanTheFormerTimeout_allowsARetry() {
    var corrected = contract.timeout(ofMinutes(1)).idempotencyWindow(ofMinutes(30));
    enqueue(contract.retryPolicy(RetryPolicy.maxAttempts(1)));
    billing.chargeAndLoseResponse(corrected);

    assertThat(store.operator().retry(billing.all(), AUDIT).changed()).isOne();
    billing.charge(corrected);

    assertThat(billing.job("order").state()).isEqualTo(WorkState.SUCCEEDED);
    assertThat(billing.charges()).isOne();
  }

  @Test
  void command_assumesTheTimeoutOfTheLastClaim() {
    enqueue(contract.retryPolicy(RetryPolicy.maxAttempts(1)));
    billing.chargeAndLoseResponse(contract.timeout(ofHours(5)));
    billing.advance(ofHours(20));

    assertThat(store.operator().retry(billing.all(), AUDIT).toString())
        .contains(Problem.IDEMPOTENCY_WINDOW_PASSED.code());
  }

  @ParameterizedTest
  @CsvSource({"3, SUCCEEDED", "5, SUSPENDED"})
  void lostAttempt_isRepeatedOnlyIfTheWorkersTimeoutFits(int hours, WorkState expected) {
    try (Store restored = new Store(DatabaseClock.RUNNING)) {
      Billing shop = new Billing(restored);
      shop.queue().enqueueAndCommit(contract.request("order", "x"));
      shop.advance(ofHours(20));
      restored.rotateEpoch();
      restored.review();

      shop.charge(contract.timeout(ofHours(hours)));

      assertThat(shop.job("order").state()).isEqualTo(expected);
    }
  }

  private void enqueue(WorkContract<String, String> release) {
    billing.queue().enqueueAndCommit(release.request("order", "x"));
  }
}
