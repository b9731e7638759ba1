package dev.handofffence.evidence;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.Effect;
import dev.handofffence.Outcome;
import dev.handofffence.ProviderSafety;
import dev.handofffence.SendCheck;
import dev.handofffence.WorkExit;
import dev.handofffence.WorkState;
import dev.handofffence.fixture.Store;
import java.time.Duration;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What the library has seen of an attempt is a fact that no code of the application imitates. */
class ReservedCodeTest {
  @AutoClose private final Store store = new Store();

  /** The refused call can have left the declined payment behind, so the second may still pay. */
  @ParameterizedTest
  @ValueSource(strings = {"bank_busy", "scope_unavailable", "canceled_by_worker", "DUR176"})
  void callThatTheProviderHasRefused_doesNotPassAsStopped(String code) {
    Payment payment = new Payment(store, ProviderSafety.RECONCILE_BEFORE_RETRY);
    payment.attempt(_ -> WorkExit.retryBeforeEffect(code));
    payment.attempt(_ -> Outcome.accepted(Duration.ofDays(3)));

    payment.complete("A", Outcome.rejected("declined"));

    assertThat(payment.sends).hasValue(2);
    assertThat(payment.work().effect()).isEqualTo(Effect.UNKNOWN);
  }

  @Test
  void decline_doesNotPassAsTheAnswerToARepeat() {
    Payment payment = new Payment(store, ProviderSafety.PROVIDER_KEYED);

    payment.attempt(_ -> Outcome.rejected("pending_after_repeat", "A"));

    assertThat(payment.state()).isEqualTo(WorkState.FAILED);
    assertThat(payment.work().code()).contains("application_pending_after_repeat");
  }

  @Test
  void firstCallThatPaysAfterItsRepeatWasDeclined_isBelieved() {
    Payment payment = new Payment(store, ProviderSafety.PROVIDER_KEYED);
    payment.attempt(_ -> afterRequests(2, Payment.pending("A")));

    payment.complete("A", Outcome.rejected("declined"));
    payment.complete("B", Outcome.applied("paid"));

    assertThat(payment.work().effect()).isEqualTo(Effect.YES);
    assertThat(payment.conflicts()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"IDEMPOTENT, 2, UNKNOWN", "IDEMPOTENT, 1, NO", "PROVIDER_KEYED, 2, NO"})
  void returnOfARepeatedCall_leavesTheFirstOpenUnlessItHadAKey(
      ProviderSafety safety, int requests, Effect effect) {
    Payment payment = new Payment(store, safety);
    payment.attempt(_ -> afterRequests(requests, Outcome.applied("paid").reference("A")));
    assertThat(payment.work().result()).contains("paid");
    assertThat(payment.work().code()).isEmpty();

    payment.complete("A", Outcome.reversed("returned"));

    assertThat(payment.work().effect()).isEqualTo(effect);
  }

  private static WorkExit<String> afterRequests(int requests, WorkExit<String> exit)
      throws Exception {
    for (int i = 0; i < requests; i++) {
      SendCheck.current().begin();
      SendCheck.current().verify();
    }
    return exit;
  }
}
