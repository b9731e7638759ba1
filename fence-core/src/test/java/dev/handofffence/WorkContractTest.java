package dev.handofffence;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;

/** Tests the payload versions of a {@link WorkContract} and the conversions between them. */
class WorkContractTest {

  record OldCharge(String card, long cents) {}

  record Amount(long cents, String currency) {}

  record Charge(String card, Amount amount) {}

  private static final WorkContract<Charge, String> VERSION_2 =
      WorkContract.of("charge-card", Charge.class, String.class, ProviderSafety.PROVIDER_KEYED)
          .idempotencyWindow(Duration.ofHours(24))
          .version(2);

  private static final WorkContract<Charge, String> UPGRADED =
      VERSION_2.upgrade(1, OldCharge.class, WorkContractTest::upgrade);

  private static Charge upgrade(OldCharge old) {
    return new Charge(old.card(), new Amount(old.cents(), "EUR"));
  }

  @Test
  void shortTimeout_limitsTheLeaseOnlyWhileItApplies() {
    var tight =
        WorkContract.of("pay", String.class, String.class, ProviderSafety.IDEMPOTENT)
            .timeout(Duration.ofSeconds(2));

    assertThat(tight.leaseDuration()).hasSeconds(2);
    assertThat(tight.timeout(Duration.ofMinutes(5)).leaseDuration()).hasSeconds(30);
  }

  @Test
  void version_defaultsToOne() {
    assertThat(WorkContract.of("c", String.class, Void.class, ProviderSafety.IDEMPOTENT))
        .hasToString("c/1");
  }

  @Test
  void upgrade_decodesOldPayloads() throws Exception {
    byte[] old =
        WorkContract.of("charge-card", OldCharge.class, String.class, ProviderSafety.PROVIDER_KEYED)
            .idempotencyWindow(Duration.ofHours(24))
            .payloadCodec()
            .encode(new OldCharge("4711", 1999));

    assertThat(UPGRADED.payloadCodec(1).orElseThrow().decode(old))
        .isEqualTo(new Charge("4711", new Amount(1999, "EUR")));
  }

  @Test
  void upgrade_doesNotAffectCurrentVersion() throws Exception {
    Charge charge = new Charge("4711", new Amount(1999, "USD"));

    assertThat(UPGRADED.payloadCodec(2)).contains(UPGRADED.payloadCodec());
    assertThat(UPGRADED.payloadCodec().decode(UPGRADED.payloadCodec().encode(charge)))
        .isEqualTo(charge);
  }

  @Test
  void upgrade_returnsACopyWithTheAdditionalVersion() {
    assertThat(UPGRADED.versions()).containsExactlyInAnyOrder(1, 2);
    assertThat(UPGRADED.payloadCodec(3)).isEmpty();
    assertThat(VERSION_2.versions()).as("the original is unchanged").containsExactly(2);
  }

  @Test
  void laterSettings_preserveUpgrades() {
    assertThat(
            UPGRADED
                .retryPolicy(RetryPolicy.maxAttempts(3))
                .timeout(Duration.ofMinutes(5))
                .leaseDuration(Duration.ofMinutes(1))
                .versions())
        .containsExactlyInAnyOrder(1, 2);
    assertThat(UPGRADED.version(3).versions()).containsExactlyInAnyOrder(1, 3);
  }

  /**
   * After a deployment is rolled back, the older release must process the jobs that the newer
   * release enqueued.
   */
  @Test
  void upgrade_mayBeFromANewerVersion() throws Exception {
    WorkContract<OldCharge, String> rolledBack =
        WorkContract.of("charge-card", OldCharge.class, String.class, ProviderSafety.PROVIDER_KEYED)
            .idempotencyWindow(Duration.ofHours(24))
            .upgrade(
                2, Charge.class, charge -> new OldCharge(charge.card(), charge.amount().cents()));
    byte[] newer = VERSION_2.payloadCodec().encode(new Charge("4711", new Amount(1999, "EUR")));

    assertThat(rolledBack.payloadCodec(2).orElseThrow().decode(newer))
        .isEqualTo(new OldCharge("4711", 1999));
  }

  @Test
  void conflictingVersions_areRejected() {
    assertInvalid(() -> VERSION_2.version(0));
    assertInvalid(() -> UPGRADED.version(1));
    assertInvalid(() -> VERSION_2.upgrade(0, OldCharge.class, WorkContractTest::upgrade));
    assertInvalid(() -> VERSION_2.upgrade(2, OldCharge.class, WorkContractTest::upgrade));
    assertInvalid(() -> UPGRADED.upgrade(1, OldCharge.class, WorkContractTest::upgrade));
  }

  @Test
  void voidPayload_isRejected() {
    assertInvalid(() -> WorkContract.of("c", Void.class, Void.class, ProviderSafety.IDEMPOTENT));
  }

  private static void assertInvalid(ThrowingCallable call) {
    assertThatThrownBy(call)
        .isInstanceOfSatisfying(
            FenceException.class, e -> assertThat(e.problem()).isEqualTo(Problem.INVALID_REQUEST));
  }
}
