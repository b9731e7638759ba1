package dev.handofffence.evidence;

import static dev.handofffence.ProviderSafety.RECONCILE_BEFORE_RETRY;
import static dev.handofffence.evidence.Bank.Reply.ACCEPT;
import static dev.handofffence.evidence.Bank.Reply.DECLINE;
import static dev.handofffence.evidence.Bank.Reply.TIME_OUT;
import static dev.handofffence.evidence.Shop.ORDER;
import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.Effect;
import dev.handofffence.Evidence;
import dev.handofffence.OutcomeStatus;
import dev.handofffence.ProviderSafety;
import dev.handofffence.evidence.Bank.Operation;
import dev.handofffence.evidence.Shop.Channel;
import dev.handofffence.fixture.Store;
import dev.handofffence.operator.AuditInfo;
import dev.handofffence.operator.WorkConflict;
import java.time.Duration;
import java.util.UUID;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests that a purged job still tells its operations apart. */
@Tag("slow")
class PurgedJobEvidenceTest {

  @AutoClose private final Shop shop = new Shop();

  @ParameterizedTest
  @EnumSource
  void reversal_disputesTheSuccess(Channel channel) {
    shop.attempt(ORDER);
    purge();

    shop.report(shop.bank.first(ORDER).decline(), channel);

    assertThat(shop.effect(ORDER)).isEqualTo(Effect.UNKNOWN);
    assertThat(shop.conflicts(ORDER))
        .containsExactlyInAnyOrder(
            WorkConflict.Kind.REJECTED_EFFECT, WorkConflict.Kind.CALLBACK_SKIPPED);
  }

  /** A failover loses the job during its attempt, which then reports to the repeated job. */
  @Test
  void reversal_disputesTheSuccessOfALostAttempt() {
    shop.disconnectStandby();
    shop.bank.beforeResponse =
        operation -> {
          shop.failOver();
          shop.enqueue(ORDER, request -> request.delay(Duration.ofHours(1)));
        };
    shop.attempt(ORDER);
    purge();
    assertThat(shop.effect(ORDER)).isEqualTo(Effect.YES);

    shop.webhook(shop.bank.first(ORDER).decline());

    assertCallbackSkipped(Effect.YES, Effect.UNKNOWN);
  }

  @Test
  void resolutionOfAReversal_reportsTheSkippedCallback() {
    shop.attempt(ORDER, ACCEPT);
    Operation debit = shop.bank.first(ORDER).pay();
    shop.webhook(debit);
    purge();
    shop.report(debit.decline(), Channel.SETTLEMENT_WITHOUT_KEY);
    assertThat(shop.effect(ORDER)).isEqualTo(Effect.UNKNOWN);

    shop.resolve(shop.byId(ORDER), Shop.evidence(debit));

    assertThat(shop.conflicts(ORDER))
        .containsExactly(WorkConflict.Kind.CALLBACK_SKIPPED, WorkConflict.Kind.CALLBACK_SKIPPED);

    assertCallbackSkipped(Effect.YES, Effect.NO);
  }

  @Test
  void correction_reportsTheSkippedCallback() {
    shop.attempt(ORDER);
    purge();

    shop.correct(shop.byId(ORDER), Shop.evidence(shop.bank.first(ORDER).decline()));

    assertCallbackSkipped(Effect.YES, Effect.NO);
  }

  @Test
  void undoneCorrection_reportsTheSkippedCallbackEvenWithoutAPurge() {
    shop.attempt(ORDER);
    shop.settle();
    shop.correct(shop.byId(ORDER), Evidence.ruledOut());
    shop.settle();

    shop.correct(shop.byId(ORDER), Shop.evidence(shop.bank.first(ORDER)));
    shop.settle();

    assertThat(shop.effect(ORDER)).isEqualTo(Effect.YES);
    assertThat(shop.conflicts(ORDER)).containsExactly(WorkConflict.Kind.CALLBACK_SKIPPED);
  }

  @Test
  void chargeOfARequestThatWasRuledOut_reportsTheSkippedCallback() {
    shop.attempt(ORDER, TIME_OUT);
    shop.cancel(ORDER);
    shop.resolve(shop.byId(ORDER), Evidence.ruledOut());
    purge();

    shop.webhook(shop.bank.create(ORDER, shop.work(ORDER).providerKey(), Bank.Status.PAID));

    assertCallbackSkipped(Effect.NO, Effect.YES);
    assertThat(shop.conflicts(ORDER)).contains(WorkConflict.Kind.UNEXPECTED_EFFECT);
  }

  @Test
  void chargeThatNoRequestExplains_reportsTheSkippedCallback() {
    shop.enqueue(ORDER);
    shop.cancel(ORDER);
    purge();

    shop.webhook(shop.bank.create(ORDER, shop.work(ORDER).providerKey(), Bank.Status.PAID));

    assertCallbackSkipped(Effect.NO, Effect.UNKNOWN);
  }

  @Test
  void contractWithoutACallback_skipsNone() {
    shop.handlesCompletion = false;
    shop.attempt(ORDER);
    purge();
    shop.run();

    shop.webhook(shop.bank.first(ORDER).decline());

    assertThat(shop.conflicts(ORDER)).containsExactly(WorkConflict.Kind.REJECTED_EFFECT);
  }

  @ParameterizedTest
  @CsvSource({"PROVIDER_KEYED, true", "RECONCILE_BEFORE_RETRY, true", "MANUAL_RESOLUTION, false"})
  void lateDeclineOfAnEarlierAttempt_changesNoEffect(ProviderSafety safety, boolean namesSuccess) {
    shop.deploy(safety);
    shop.namesSuccesses = namesSuccess;
    shop.attempt(ORDER, DECLINE);
    shop.advance(Duration.ofHours(25));
    shop.retry(shop.byId(ORDER).includingRejected());
    purge();

    for (Channel channel : Channel.values()) {
      shop.bank.operations(ORDER).forEach(operation -> shop.report(operation, channel));
    }

    assertThat(shop.bank.charges(ORDER)).isOne();
    assertThat(shop.effect(ORDER)).isEqualTo(Effect.YES);
    // Until a webhook has named the success, the decline can be its return.
    assertThat(shop.conflicts(ORDER)).hasSize(namesSuccess ? 0 : 1);
  }

  /** No attempt has seen the decline, but the success is known to be another operation. */
  @Test
  void lateDeclineOfAnUnansweredAttempt_changesNothing() {
    shop.deploy(RECONCILE_BEFORE_RETRY);
    shop.attempt(ORDER, TIME_OUT);
    UUID providerKey = shop.work(ORDER).providerKey();
    Operation declined = shop.bank.create(ORDER, providerKey, Bank.Status.DECLINED);
    shop.resolve(shop.byId(ORDER), Evidence.ruledOut());
    purge();

    shop.webhook(declined);

    assertThat(shop.bank.charges(ORDER)).isOne();
    assertThat(shop.effect(ORDER)).isEqualTo(Effect.YES);
    assertThat(shop.conflicts(ORDER)).isEmpty();
  }

  @ParameterizedTest
  @EnumSource(names = {"WEBHOOK", "SETTLEMENT"})
  void secondCharge_isAConflict(Channel channel) {
    shop.attempt(ORDER);
    purge();

    UUID providerKey = shop.bank.first(ORDER).providerKey;
    shop.report(shop.bank.create(ORDER, providerKey, Bank.Status.PAID), channel);

    assertThat(shop.conflicts(ORDER)).containsExactly(WorkConflict.Kind.DUPLICATE_EFFECT);
  }

  @Test
  void chargeOfADeclinedOperation_isAConflict() {
    shop.attempt(ORDER, DECLINE);
    purge();

    shop.report(shop.bank.first(ORDER).pay(), Channel.WEBHOOK_WITHOUT_KEY);

    assertThat(shop.effect(ORDER)).isNotEqualTo(Effect.NO);
    assertThat(shop.conflicts(ORDER)).hasSize(2).contains(WorkConflict.Kind.CALLBACK_SKIPPED);
  }

  @Test
  void erasure_removesTheReferences() {
    shop.attempt(ORDER);
    purge();

    shop.store
        .workStore()
        .eraseWork(Store.SCOPE, Shop.CONTRACT, ORDER, AuditInfo.reason("requested").actor("anna"));

    assertThat(shop.webhook(shop.bank.first(ORDER), Shop.Match.BY_REFERENCE))
        .isEqualTo(OutcomeStatus.NOT_FOUND);
  }

  private void assertCallbackSkipped(Effect told, Effect actual) {
    shop.run();
    assertThat(shop.effect(ORDER)).isEqualTo(actual);
    assertThat(shop.callbacks(ORDER)).extracting("effect").containsExactly(told);
    assertThat(shop.conflicts(ORDER)).contains(WorkConflict.Kind.CALLBACK_SKIPPED);
  }

  private void purge() {
    shop.runLater();
    shop.purge();
    assertThat(shop.work(ORDER).isPurged()).isTrue();
  }
}
