package dev.handofffence.evidence;

import static dev.handofffence.ProviderSafety.PROVIDER_KEYED;
import static dev.handofffence.evidence.Shop.ORDER;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.handofffence.Effect;
import dev.handofffence.Evidence;
import dev.handofffence.ProviderSafety;
import dev.handofffence.worker.Worker;
import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests requests that an application repeats after a failover has lost their jobs. The lost job had
 * no delay and has charged the customer, but the repeated request has a start time.
 */
@Tag("slow")
class RepeatedDelayTest {

  @AutoClose private final Shop shop = new Shop();

  @ParameterizedTest
  @CsvSource({
    "PROVIDER_KEYED, PT1S, PT25H",
    "PROVIDER_KEYED, PT20H, PT6H",
    "PROVIDER_KEYED, PT1S, PT50M",
    "RECONCILE_BEFORE_RETRY, PT1S, PT25H"
  })
  void repeatedJob_chargesOnce(ProviderSafety safety, Duration backupAge, Duration delay) {
    chargeAndLoseTheJob(safety, backupAge);

    shop.enqueue(ORDER, request -> request.delay(delay));
    shop.run();
    shop.acknowledgeFailover();
    shop.advance(delay);
    shop.settle();

    assertThat(shop.bank.charges(ORDER)).isOne();
    assertThat(shop.effect(ORDER)).isEqualTo(Effect.YES);
  }

  @Test
  void repeatedJobWithAnAbsoluteStartTime_chargesOnce() {
    chargeAndLoseTheJob(PROVIDER_KEYED, Duration.ofSeconds(1));

    shop.enqueue(ORDER, request -> request.runAt(Instant.now().plus(Duration.ofDays(3))));
    shop.advance(Duration.ofDays(4));
    shop.settle();

    assertThat(shop.bank.charges(ORDER)).isOne();
    assertThat(shop.effect(ORDER)).isEqualTo(Effect.YES);
  }

  @ParameterizedTest
  @CsvSource({
    "PROVIDER_KEYED, true",
    "PROVIDER_KEYED, false",
    "IDEMPOTENT, true",
    "RECONCILE_BEFORE_RETRY, false",
    "MANUAL_RESOLUTION, true"
  })
  void repeatedJobThatIsCanceled_doesNotDenyTheCharge(ProviderSafety safety, boolean reviewed) {
    chargeAndLoseTheJob(safety, Duration.ofSeconds(1));
    shop.enqueue(ORDER, request -> request.delay(Duration.ofMinutes(50)));
    if (reviewed) {
      shop.run();
    }

    assertThat(shop.cancel(ORDER).effect()).isNotEqualTo(Effect.NO);
    shop.settle();

    assertThat(shop.bank.charges(ORDER)).isOne();
    assertThat(shop.callbacks(ORDER)).extracting("effect").doesNotContain(Effect.NO);
  }

  private void chargeAndLoseTheJob(ProviderSafety safety, Duration backupAge) {
    shop.deploy(safety);
    shop.reconciles = true;
    shop.ifAbsent = Evidence.notFound();
    // A background worker's heartbeat tells the store that the contract has a reconciler.
    Worker worker = shop.startWorker();
    try (worker) {
      await()
          .atMost(Payment.TIMEOUT)
          .until(() -> !shop.store.operator().workers().list().isEmpty());
    }
    shop.disconnectStandby();
    shop.attempt(ORDER);
    shop.advance(backupAge);
    shop.failOver();
  }
}
