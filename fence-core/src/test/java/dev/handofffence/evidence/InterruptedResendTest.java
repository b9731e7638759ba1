package dev.handofffence.evidence;

import static dev.handofffence.ProviderSafety.MANUAL_RESOLUTION;
import static dev.handofffence.ProviderSafety.PROVIDER_KEYED;
import static dev.handofffence.ProviderSafety.RECONCILE_BEFORE_RETRY;
import static dev.handofffence.WorkState.CANCELED;
import static dev.handofffence.WorkState.FAILED;
import static dev.handofffence.WorkState.READY;
import static dev.handofffence.WorkState.SUCCEEDED;
import static dev.handofffence.evidence.Bank.Reply.DECLINE;
import static dev.handofffence.evidence.Bank.Reply.PAY_THEN_TIME_OUT;
import static dev.handofffence.evidence.Bank.Reply.TIME_OUT;
import static dev.handofffence.evidence.Shop.ORDER;
import static dev.handofffence.operator.WorkConflict.Kind.DUPLICATE_EFFECT;
import static dev.handofffence.operator.WorkConflict.Kind.POSSIBLE_DUPLICATE;
import static dev.handofffence.operator.WorkConflict.Kind.UNEXPECTED_EFFECT;
import static java.time.Duration.ofDays;
import static java.time.Duration.ofHours;
import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.Effect;
import dev.handofffence.Evidence;
import dev.handofffence.LookupDelay;
import dev.handofffence.ProviderSafety;
import dev.handofffence.WorkExit;
import dev.handofffence.operator.WorkFilter;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the lookups around a resend when a failover, a decline or a retry intervenes. */
class InterruptedResendTest {

  @AutoClose private final Shop shop = new Shop();

  /** While the bank has only queued the first transfer, its search does not show it. */
  private volatile boolean isFirstQueued = true;

  @BeforeEach
  void useTheDocumentedReconciler() {
    shop.deploy(RECONCILE_BEFORE_RETRY);
    shop.reconciles = true;
    shop.reconciler =
        (work, cancellation) ->
            Evidence.allOf(
                shop.bank.search(work.providerKey()).stream()
                    .skip(isFirstQueued ? 1 : 0)
                    .map(Shop::evidence)
                    .toList());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void resendThatAFailoverLost_isFollowedUp(boolean losesTheEmptyLookup) {
    shop.attempt(ORDER, PAY_THEN_TIME_OUT);
    if (losesTheEmptyLookup) {
      shop.disconnectStandby();
    }
    shop.runLater();
    if (!losesTheEmptyLookup) {
      shop.disconnectStandby();
    }
    shop.run();
    assertThat(shop.bank.charges(ORDER)).isEqualTo(2);

    shop.failOver();
    shop.webhook(shop.bank.operations(ORDER).get(1));
    assertThat(shop.state(ORDER)).isEqualTo(SUCCEEDED);
    isFirstQueued = false;
    shop.settle();

    assertThat(shop.conflicts(ORDER)).containsExactly(DUPLICATE_EFFECT);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void retryBeforeTheFollowUpOfADeclinedResend_isLookedUpFirst(boolean keepsKeys) {
    missKeyedRequestUntilItsKeyExpires();
    shop.deploy(keepsKeys ? PROVIDER_KEYED : RECONCILE_BEFORE_RETRY);
    shop.bank.reply(ORDER, DECLINE);
    shop.run();
    assertThat(shop.state(ORDER)).isEqualTo(FAILED);

    isFirstQueued = false;
    shop.retry(shop.byId(ORDER).includingRejected());
    if (keepsKeys) {
      shop.advance(ofDays(2));
    }
    shop.settle();

    assertThat(shop.bank.charges(ORDER)).isOne();
    assertThat(shop.effect(ORDER)).isEqualTo(Effect.YES);
  }

  @ParameterizedTest
  @CsvSource({"false, false", "false, true", "true, false", "true, true"})
  void declineOfTheResend_doesNotAnswerTheFirstRequest(boolean keepsKeys, boolean lookupNamesIt) {
    missKeyedRequestUntilItsKeyExpires();
    shop.deploy(keepsKeys ? PROVIDER_KEYED : RECONCILE_BEFORE_RETRY);
    shop.runAndReport(Bank.Status.DECLINED, WorkExit.rejected("card_declined"));
    assertThat(shop.state(ORDER)).isEqualTo(FAILED);
    var documented = shop.reconciler;
    if (!lookupNamesIt) {
      shop.reconciler = (work, cancellation) -> Evidence.rejected("card_declined");
    }

    shop.retry(shop.byId(ORDER).includingRejected());
    shop.advance(ofDays(2));
    shop.run();
    shop.reconciler = documented;
    isFirstQueued = false;
    shop.settle();

    assertThat(shop.effect(ORDER)).isEqualTo(Effect.YES);
    assertThat(shop.bank.charges(ORDER)).isEqualTo(2);
    assertThat(shop.conflicts(ORDER)).contains(DUPLICATE_EFFECT);
  }

  @ParameterizedTest
  @ValueSource(strings = {"no reconciler", "no bound", "another account"})
  void lostResendThatTheNextReleaseCannotCheck_callsAPerson(String release) {
    shop.attempt(ORDER, PAY_THEN_TIME_OUT);
    shop.runLater();
    shop.disconnectStandby();
    shop.run();
    shop.failOver();
    var documented = shop.reconciler;
    shop.reconciler = (work, cancellation) -> Evidence.unknown();
    switch (release) {
      case "no reconciler" -> shop.deploy(MANUAL_RESOLUTION);
      case "no bound" -> shop.lookupDelay = LookupDelay.unbounded();
      default -> shop.account = Optional.of(Shop.OTHER_ACCOUNT);
    }
    shop.runLater();

    shop.webhook(shop.bank.operations(ORDER).get(1));
    shop.reconciler = documented;
    shop.advance(ofDays(2));
    shop.settle();

    assertThat(shop.bank.charges(ORDER)).isEqualTo(2);
    if (release.equals("no reconciler")) {
      assertThat(shop.store.operator().failingCalls(WorkFilter.all(), 10)).hasSize(1);
    } else {
      assertThat(shop.conflicts(ORDER)).containsExactly(POSSIBLE_DUPLICATE);
    }
  }

  @ParameterizedTest
  @CsvSource({"false, false", "false, true", "true, false", "true, true"})
  void requestThatAnOldDeclineHasClosed_isLookedUpAroundARetry(
      boolean attemptNamesIt, boolean appearsBeforeTheRetry) {
    shop.enqueue(ORDER);
    if (attemptNamesIt) {
      shop.bank.reply(ORDER, DECLINE);
      shop.run();
    } else {
      shop.runAndReport(Bank.Status.DECLINED, WorkExit.rejected("card_declined"));
    }
    var documented = shop.reconciler;
    Evidence<String> oldDecline =
        attemptNamesIt ? Evidence.rejected("card_declined") : Shop.evidence(shop.bank.first(ORDER));
    shop.reconciler =
        (work, cancellation) ->
            isFirstQueued ? oldDecline : documented.reconcile(work, cancellation);
    shop.bank.reply(ORDER, PAY_THEN_TIME_OUT);
    shop.retry(shop.byId(ORDER).includingRejected());
    shop.settle();
    assertThat(shop.state(ORDER)).isEqualTo(FAILED);

    isFirstQueued = !appearsBeforeTheRetry;
    shop.retry(shop.byId(ORDER).includingRejected());
    shop.run();
    isFirstQueued = false;
    shop.settle();

    assertThat(shop.effect(ORDER)).isEqualTo(Effect.YES);
    assertThat(shop.bank.charges(ORDER)).isEqualTo(appearsBeforeTheRetry ? 1 : 2);
    assertThat(shop.conflicts(ORDER).contains(DUPLICATE_EFFECT)).isEqualTo(!appearsBeforeTheRetry);
  }

  @Test
  void leaseThatEndsDuringTheLookup_sendsNothing() {
    shop.attempt(ORDER, PAY_THEN_TIME_OUT);
    shop.runLater();
    var documented = shop.reconciler;
    shop.reconciler =
        (work, cancellation) -> {
          var evidence = documented.reconcile(work, cancellation);
          if (isFirstQueued) {
            isFirstQueued = false;
            shop.advance(ofHours(1));
          }
          return evidence;
        };

    shop.settle();

    assertThat(shop.bank.charges(ORDER)).isOne();
    assertThat(shop.effect(ORDER)).isEqualTo(Effect.YES);
  }

  @Test
  void declineThatAppearsBeforeAKeyedResend_canBeRetried() {
    missKeyedRequestUntilItsKeyExpires();
    shop.bank.first(ORDER).decline();
    isFirstQueued = false;
    shop.settle();
    assertThat(shop.work(ORDER).code()).contains("card_declined");

    shop.retry(shop.byId(ORDER).includingRejected());
    shop.settle();

    assertThat(shop.bank.charges(ORDER)).isOne();
  }

  @Test
  void declineThatAppearsBeforeAKeyedResend_isNotRetriedWithoutConsent() {
    missKeyedRequestUntilItsKeyExpires();
    shop.bank.first(ORDER).decline();
    isFirstQueued = false;
    shop.settle();
    assertThat(shop.state(ORDER)).isEqualTo(FAILED);

    shop.retry(shop.byId(ORDER));

    assertThat(shop.state(ORDER)).isEqualTo(FAILED);
  }

  @Test
  void declineThatAppearsBeforeAKeyedResend_doesNotAnswerTheRetry() {
    missKeyedRequestUntilItsKeyExpires();
    var decline = Shop.evidence(shop.bank.first(ORDER).decline());
    shop.reconciler = (work, cancellation) -> decline;
    shop.settle();

    shop.deploy(RECONCILE_BEFORE_RETRY);
    shop.bank.reply(ORDER, PAY_THEN_TIME_OUT);
    shop.retry(shop.byId(ORDER).includingRejected());
    shop.run();
    shop.runLater();

    assertThat(shop.bank.charges(ORDER)).isOne();
    assertThat(shop.effect(ORDER)).isEqualTo(Effect.UNKNOWN);
  }

  @Test
  void keyedResendThatAFailoverLost_isFollowedUp() {
    missKeyedRequestUntilItsKeyExpires();
    shop.disconnectStandby();
    shop.run();
    shop.failOver();
    shop.webhook(shop.bank.operations(ORDER).get(1));

    isFirstQueued = false;
    shop.settle();

    assertThat(shop.conflicts(ORDER)).containsExactly(DUPLICATE_EFFECT);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void lossWithoutAResend_callsNobody(boolean reconciles) {
    shop.reconciles = reconciles;
    shop.attempt(ORDER, PAY_THEN_TIME_OUT);
    shop.rotateEpoch();
    shop.webhook(shop.bank.first(ORDER));

    isFirstQueued = false;
    shop.settle();
    shop.advance(ofDays(2));

    assertThat(shop.conflicts(ORDER)).isEmpty();
    assertThat(shop.store.operator().failingCalls(WorkFilter.all(), 10)).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1})
  void lostRetryOfAFinishedJob_isFollowedUpOneDelayAfterTheFailover(int reported) {
    missKeyedRequestUntilItsKeyExpires();
    shop.cancel(ORDER);
    shop.advance(ofDays(2));
    shop.disconnectStandby();
    shop.retry(shop.byId(ORDER).includingCanceled());
    shop.run();
    shop.failOver();
    assertThat(shop.state(ORDER)).isEqualTo(CANCELED);
    Bank.Operation charge = shop.bank.operations(ORDER).get(reported);
    shop.webhook(charge);

    var documented = shop.reconciler;
    shop.lookupDelay = LookupDelay.atMost(ofHours(1));
    shop.reconciler = (work, cancellation) -> Shop.evidence(charge);
    shop.runLater();
    shop.reconciler = documented;
    isFirstQueued = false;
    shop.advance(ofHours(1));
    shop.run();

    assertThat(shop.conflicts(ORDER)).containsExactly(UNEXPECTED_EFFECT, DUPLICATE_EFFECT);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void finishedJobWithoutALostRetry_isFollowedUpOnceUnlessPurged(boolean isPurged) {
    missKeyedRequestUntilItsKeyExpires();
    shop.cancel(ORDER);
    shop.run();
    if (isPurged) {
      shop.purge();
    }
    shop.rotateEpoch();
    AtomicInteger lookups = new AtomicInteger();
    shop.reconciler =
        (work, cancellation) -> {
          lookups.incrementAndGet();
          return Shop.evidence(shop.bank.first(ORDER));
        };

    for (int i = 0; i < 2; i++) {
      shop.webhook(shop.bank.first(ORDER));
      shop.advance(ofDays(2));
      shop.run();
    }

    assertThat(lookups).hasValue(isPurged ? 0 : 1);
    assertThat(shop.conflicts(ORDER)).doesNotContain(DUPLICATE_EFFECT, POSSIBLE_DUPLICATE);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void keyedRequestThatAnOldDeclineHasClosed_isLookedUpOnceItsKeyExpires(boolean appearsBefore) {
    shop.deploy(PROVIDER_KEYED);
    shop.attempt(ORDER, DECLINE);
    closeAPaidRetryWithTheOldDecline();

    retryRejected();
    shop.advance(ofDays(2));
    isFirstQueued = !appearsBefore;
    shop.run();
    isFirstQueued = false;
    shop.runLater();

    assertThat(shop.bank.charges(ORDER)).isEqualTo(appearsBefore ? 1 : 2);
    assertThat(shop.conflicts(ORDER).contains(DUPLICATE_EFFECT)).isEqualTo(!appearsBefore);
  }

  @Test
  void requestThatALostDeclineHasClosed_isFollowedUp() {
    shop.enqueue(ORDER, DECLINE);
    shop.disconnectStandby();
    shop.run();
    shop.failOver();
    showOnlyADeclineWhileQueued();
    shop.settle();
    closeAPaidRetryWithTheOldDecline();

    retryRejected();
    shop.run();

    assertSecondChargeIsReported();
  }

  @Test
  void requestThatTheDeclineOfALostResendHasClosed_isFollowedUp() {
    shop.attempt(ORDER, PAY_THEN_TIME_OUT, DECLINE);
    shop.runLater();
    shop.disconnectStandby();
    shop.run();
    shop.failOver();
    shop.settle();
    assertThat(shop.state(ORDER)).isEqualTo(FAILED);

    retryRejected();
    shop.run();

    assertSecondChargeIsReported();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void lostRetryAfterAnOldDecline_isFollowedUp(boolean losesTheCommand) {
    shop.attempt(ORDER, DECLINE);
    closeAPaidRetryWithTheOldDecline();
    if (losesTheCommand) {
      shop.disconnectStandby();
    }
    retryRejected();
    if (!losesTheCommand) {
      shop.disconnectStandby();
    }
    shop.run();

    shop.failOver();
    shop.webhook(shop.bank.operations(ORDER).get(2));

    assertSecondChargeIsReported();
  }

  @ParameterizedTest
  @EnumSource(names = {"RECONCILE_BEFORE_RETRY", "PROVIDER_KEYED"})
  void lateTimeoutOfTheMissedAttempt_keepsTheFollowUp(ProviderSafety safety) {
    shop.deploy(safety);
    shop.enqueue(ORDER);
    payButTimeOutOnlyDuringTheNextAttempt();
    assertThat(shop.state(ORDER)).isEqualTo(READY);

    shop.run();

    assertSecondChargeIsReported();
  }

  @ParameterizedTest
  @EnumSource(names = {"RECONCILE_BEFORE_RETRY", "PROVIDER_KEYED"})
  void lateTimeoutOfAnAttemptThatAnOldDeclineHasClosed_keepsTheFollowUp(ProviderSafety safety) {
    shop.deploy(safety);
    shop.attempt(ORDER, DECLINE);
    showOnlyADeclineWhileQueued();
    shop.advance(ofDays(2));
    retryRejected();
    payButTimeOutOnlyDuringTheNextAttempt();
    assertThat(shop.state(ORDER)).isEqualTo(FAILED);

    retryRejected();
    shop.run();

    assertSecondChargeIsReported();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void retryAfterADeclinedResendAndAnotherMiss_isFollowedUp(boolean lookupNamesTheDecline) {
    shop.attempt(ORDER, PAY_THEN_TIME_OUT, DECLINE);
    shop.runLater();
    shop.run();
    if (!lookupNamesTheDecline) {
      showOnlyADeclineWhileQueued();
    }
    shop.settle();
    assertThat(shop.state(ORDER)).isEqualTo(FAILED);

    retryRejected();
    shop.run();

    assertSecondChargeIsReported();
  }

  @ParameterizedTest
  @CsvSource({
    "RECONCILE_BEFORE_RETRY, false",
    "RECONCILE_BEFORE_RETRY, true",
    "PROVIDER_KEYED, false",
    "PROVIDER_KEYED, true"
  })
  void lateSuccessOfTheMissedAttempt_keepsTheFollowUp(
      ProviderSafety safety, boolean losesTheResend) {
    shop.deploy(safety);
    shop.enqueue(ORDER);
    var resume = shop.freezeInSend(ORDER);
    shop.whileSenderIsCutOff(
        () -> {
          shop.advance(ofDays(2));
          shop.settle();
        });
    shop.disconnectStandby();
    shop.runAndReport(Bank.Status.PAID, WorkExit.reconcile("stored_error"));
    if (losesTheResend) {
      shop.failOver();
    }
    shop.advance(ofDays(2));

    resume.accept(Bank.Reply.PAY);

    assertSecondChargeIsReported();
  }

  private void payButTimeOutOnlyDuringTheNextAttempt() {
    var resume = shop.freezeInSend(ORDER);
    shop.bank.create(ORDER, shop.work(ORDER).providerKey(), Bank.Status.PAID);
    shop.whileSenderIsCutOff(
        () -> {
          shop.advance(ofDays(2));
          shop.settle();
        });
    shop.afterHandoff = () -> resume.accept(TIME_OUT);
  }

  private void closeAPaidRetryWithTheOldDecline() {
    assertThat(shop.state(ORDER)).isEqualTo(FAILED);
    showOnlyADeclineWhileQueued();
    shop.advance(ofDays(2));
    retryRejected();
    shop.runAndReport(Bank.Status.PAID, WorkExit.reconcile("stored_error"));
    shop.runLater();
    assertThat(shop.state(ORDER)).isEqualTo(FAILED);
  }

  private void showOnlyADeclineWhileQueued() {
    var documented = shop.reconciler;
    shop.reconciler =
        (work, cancellation) ->
            isFirstQueued
                ? Evidence.rejected("card_declined")
                : documented.reconcile(work, cancellation);
  }

  private void retryRejected() {
    shop.retry(shop.byId(ORDER).includingRejected());
  }

  private void assertSecondChargeIsReported() {
    assertThat(shop.bank.charges(ORDER)).isEqualTo(2);
    isFirstQueued = false;
    shop.runLater();
    assertThat(shop.conflicts(ORDER)).contains(DUPLICATE_EFFECT);
  }

  private void missKeyedRequestUntilItsKeyExpires() {
    shop.deploy(PROVIDER_KEYED);
    shop.enqueue(ORDER);
    shop.runAndReport(Bank.Status.PAID, WorkExit.reconcile("stored_error"));
    shop.runLater();
    assertThat(shop.state(ORDER)).isEqualTo(READY);
    shop.advance(ofDays(2));
  }
}
