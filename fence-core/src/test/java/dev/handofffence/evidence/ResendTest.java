package dev.handofffence.evidence;

import static dev.handofffence.ProviderSafety.PROVIDER_KEYED;
import static dev.handofffence.ProviderSafety.RECONCILE_BEFORE_RETRY;
import static dev.handofffence.WorkState.LEASED;
import static dev.handofffence.WorkState.PENDING;
import static dev.handofffence.WorkState.READY;
import static dev.handofffence.WorkState.SUCCEEDED;
import static dev.handofffence.evidence.Bank.Reply.DECLINE;
import static dev.handofffence.evidence.Bank.Reply.PAY_THEN_TIME_OUT;
import static dev.handofffence.evidence.Bank.Reply.TIME_OUT;
import static dev.handofffence.evidence.Bank.Reply.UNAVAILABLE;
import static dev.handofffence.evidence.Shop.ORDER;
import static dev.handofffence.operator.WorkConflict.Kind.DUPLICATE_EFFECT;
import static dev.handofffence.operator.WorkConflict.Kind.POSSIBLE_DUPLICATE;
import static dev.handofffence.operator.WorkConflict.Kind.REJECTED_EFFECT;
import static java.time.Duration.ofDays;
import static java.time.Duration.ofHours;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import dev.handofffence.Effect;
import dev.handofffence.Evidence;
import dev.handofffence.Limit;
import dev.handofffence.Problem;
import dev.handofffence.Provider;
import dev.handofffence.ProviderSafety;
import dev.handofffence.RetryPolicy;
import dev.handofffence.Work;
import dev.handofffence.WorkExit;
import dev.handofffence.WorkState;
import dev.handofffence.evidence.Bank.Reply;
import dev.handofffence.fixture.Store;
import dev.handofffence.operator.SuspendReason;
import dev.handofffence.operator.WorkFilter;
import dev.handofffence.store.RetentionPolicy;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests what an empty lookup permits when the bank is slower than declared. Default settings. */
class ResendTest {

  @AutoClose private final Shop shop = new Shop();

  /** What the reconciler was given in each call. */
  private final List<Work<String, String>> lookups = new CopyOnWriteArrayList<>();

  /** While the bank only queues transfers, its search does not show them. */
  private volatile boolean isQueueing = true;

  private volatile boolean isSearchDown;

  @BeforeEach
  void useTheDocumentedReconciler() {
    shop.deploy(RECONCILE_BEFORE_RETRY);
    shop.reconciles = true;
    shop.reconciler =
        (work, cancellation) -> {
          lookups.add(work);
          if (isSearchDown) {
            throw new Bank.UnavailableException();
          }
          return Evidence.allOf(
              shop.bank.search(work.providerKey()).stream()
                  .filter(each -> !isQueueing)
                  .map(Shop::evidence)
                  .toList());
        };
  }

  @Test
  void outage_causesOneResendAndAConflict() {
    shop.enqueue(
        ORDER, request -> request.retryPolicy(RetryPolicy.during(ofMinutes(15))), timeouts());

    run(24, ofSeconds(301));
    assertThat(shop.bank.charges(ORDER)).isEqualTo(2);
    assertNeedsAPerson();
    assertThat(shop.retry(shop.byId(ORDER)).refused()).containsOnlyKeys(Problem.EVIDENCE_REQUIRED);
    assertThat(shop.details(ORDER).history()).hasSizeLessThan(15);

    isQueueing = false;
    shop.settle();
    assertThat(shop.callbacks(ORDER)).containsExactly(new Shop.Notification(SUCCEEDED, Effect.YES));
    assertThat(shop.conflicts(ORDER)).containsExactly(DUPLICATE_EFFECT);
  }

  @Test
  @Tag("nightly")
  void outage_with200Jobs() {
    List<String> orders = IntStream.range(0, 200).mapToObj(i -> "order-" + i).toList();
    orders.forEach(order -> shop.enqueue(order, timeouts()));

    run(24, ofSeconds(301));
    isQueueing = false;
    orders.forEach(shop.bank::reply);
    run(24, ofMinutes(15));

    assertThat(orders)
        .allSatisfy(
            order -> {
              assertThat(shop.bank.charges(order)).isBetween(1L, 2L);
              assertThat(shop.callbacks(order))
                  .containsExactly(new Shop.Notification(SUCCEEDED, Effect.YES));
              assertThat(
                      shop.details(order).history().stream()
                          .filter(entry -> entry.event().equals("conflict"))
                          .count())
                  .isEqualTo(shop.bank.charges(order) - 1);
            });
  }

  enum Stop {
    ATTEMPTS,
    DEADLINE,
    CANCELLATION,
    DENIAL,
    DISABLED_SCOPE
  }

  @ParameterizedTest
  @EnumSource
  void jobThatStops_doesNotReportNo(Stop stop) {
    shop.attempt("earlier");
    Instant now = shop.view("earlier").enqueuedAt();
    shop.enqueue(
        ORDER,
        request ->
            switch (stop) {
              case ATTEMPTS -> request.retryPolicy(RetryPolicy.maxAttempts(1));
              case DEADLINE -> request.deadline(now.plus(ofHours(10)));
              case CANCELLATION, DENIAL, DISABLED_SCOPE -> request;
            },
        PAY_THEN_TIME_OUT);
    shop.run();
    shop.runLater();
    switch (stop) {
      case ATTEMPTS, DEADLINE -> shop.advance(ofDays(1));
      case CANCELLATION -> shop.cancel(ORDER);
      case DENIAL -> shop.authorized = false;
      case DISABLED_SCOPE -> shop.disableScope();
    }

    shop.settle();
    assertThat(shop.effect(ORDER)).isEqualTo(Effect.UNKNOWN);
    assertThat(shop.view(ORDER).suspendReason())
        .contains(
            stop == Stop.DISABLED_SCOPE ? SuspendReason.SCOPE_DISABLED : SuspendReason.NOT_FOUND);
    assertThat(shop.details(ORDER).permits()).hasSize(stop == Stop.DENIAL ? 2 : 1);

    isQueueing = false;
    shop.runLater();
    assertPaidOnce();
  }

  @Test
  void resendThatWaited_isLookedUpFirst() {
    permitResend(PAY_THEN_TIME_OUT);
    isQueueing = false;

    shop.runLater();

    assertPaidOnce();
  }

  @Test
  void declineThatAppearsBeforeTheResend_failsTheJob() {
    permitResend(PAY_THEN_TIME_OUT);
    shop.bank.first(ORDER).decline();
    isQueueing = false;

    shop.settle();

    assertThat(shop.bank.requests(ORDER)).isOne();
    assertThat(shop.work(ORDER).code()).contains("card_declined");
    assertThat(shop.effect(ORDER)).isEqualTo(Effect.NO);
  }

  @ParameterizedTest
  @CsvSource({"false, false", "false, true", "true, false", "true, true"})
  void declineThatDisappearsAfterStoppingTheResend_callsAPersonUntilItIsFoundAgain(
      boolean losesItsLease, boolean nextReleaseHasKeys) {
    shop.enqueue(ORDER);
    var sender = shop.freezeInSend(ORDER);
    if (losesItsLease) {
      shop.runLater();
    }
    sender.accept(PAY_THEN_TIME_OUT);
    shop.bank.first(ORDER).decline();
    shop.deploy(nextReleaseHasKeys ? PROVIDER_KEYED : RECONCILE_BEFORE_RETRY);
    shop.runLater();
    assertThat(shop.state(ORDER)).isEqualTo(READY);
    isQueueing = false;
    shop.run();

    isQueueing = true;
    run(3, ofDays(1));
    assertNeedsAPerson();
    assertThat(shop.view(ORDER).attempt()).isEqualTo(losesItsLease ? 1 : 2);

    isQueueing = false;
    run(1, ofDays(1));
    assertThat(shop.work(ORDER).code()).contains("card_declined");
    assertThat(shop.effect(ORDER)).isEqualTo(Effect.NO);
    assertThat(shop.bank.requests(ORDER)).isOne();
  }

  @Test
  void resend_isNotMadeAtAnotherDestination() {
    permitResend(PAY_THEN_TIME_OUT);
    shop.account = Optional.of(Shop.OTHER_ACCOUNT);

    shop.runLater();
    assertThat(shop.otherBank.requests(ORDER)).isZero();
    assertNeedsAPerson();

    shop.account = Optional.empty();
    isQueueing = false;
    shop.runLater();
    assertPaidOnce();
  }

  @Test
  void declineThatALookupFoundEarlier_doesNotAnswerTheRetry() {
    shop.attempt(ORDER, PAY_THEN_TIME_OUT, PAY_THEN_TIME_OUT);
    var complete = shop.reconciler;
    var decline = Shop.evidence(shop.bank.first(ORDER).decline());
    shop.reconciler = (work, cancellation) -> decline;
    shop.runLater();
    shop.retry(shop.byId(ORDER).includingRejected());
    shop.run();

    shop.runLater();
    assertThat(shop.effect(ORDER)).isEqualTo(Effect.UNKNOWN);

    shop.reconciler = complete;
    isQueueing = false;
    shop.runLater();
    assertThat(shop.effect(ORDER)).isEqualTo(Effect.YES);
    assertThat(shop.bank.charges(ORDER)).isOne();
  }

  @Test
  void followUpWithoutAReference_doesNotRuleOutASecondCharge() {
    permitResend(PAY_THEN_TIME_OUT);
    shop.run();
    shop.reconciler = (work, cancellation) -> Evidence.applied("receipt");

    run(2, ofDays(1));

    assertThat(shop.bank.charges(ORDER)).isEqualTo(2);
    assertThat(shop.conflicts(ORDER)).containsExactly(POSSIBLE_DUPLICATE);
  }

  @Test
  void withoutAnEmptyLookup_theResendWaits() {
    permitResend(PAY_THEN_TIME_OUT);
    isSearchDown = true;
    shop.runLater();
    assertThat(shop.work(ORDER).code()).contains("lookup_failed");

    isSearchDown = false;
    shop.reconciles = false;
    shop.runLater();

    shop.reconciles = true;
    isQueueing = false;
    shop.bank.first(ORDER).status = Bank.Status.PROCESSING;
    shop.runLater();
    assertThat(shop.work(ORDER).code()).contains("lookup_inconclusive");

    shop.bank.first(ORDER).pay();
    shop.runLater();
    assertPaidOnce();
  }

  @Test
  void unsentAttemptsAndLosses_doNotUseUpTheResend() {
    isQueueing = false;
    shop.enqueue(ORDER, TIME_OUT, UNAVAILABLE);
    shop.rotateEpoch();
    run(6, ofMinutes(15));
    assertThat(shop.bank.requests(ORDER)).isEqualTo(3);
    assertThat(shop.state(ORDER)).isEqualTo(SUCCEEDED);

    shop.acknowledgeFailover();
    shop.attempt("other", TIME_OUT);
    shop.runLater();
    shop.rotateEpoch();
    shop.settle();
    assertThat(shop.state("other")).isEqualTo(SUCCEEDED);
  }

  @Test
  void failoversAndOperators_doNotRenewTheResend() {
    permitResend(TIME_OUT, TIME_OUT, TIME_OUT);
    shop.run();
    shop.rotateEpoch();
    shop.settle();
    assertThat(shop.bank.requests(ORDER)).isEqualTo(2);
    assertNeedsAPerson();

    shop.resolve(shop.byId(ORDER), Evidence.notApplied());
    shop.settle();
    assertThat(shop.bank.requests(ORDER)).isEqualTo(3);
    assertNeedsAPerson();
  }

  @Test
  void operatorsRetry_usesTheResendOfAJobThatHasStopped() {
    isQueueing = false;
    shop.enqueue(ORDER, request -> request.retryPolicy(RetryPolicy.maxAttempts(1)), TIME_OUT);
    shop.settle();
    assertNeedsAPerson();

    shop.retry(shop.byId(ORDER));
    shop.settle();

    assertPaidOnce();
  }

  @Test
  void keyedJob_isResentOnceAfterItsWindow() {
    shop.deploy(PROVIDER_KEYED);
    shop.attempt(ORDER, timeouts());
    shop.advance(ofDays(2));
    run(5, ofMinutes(15));
    assertThat(shop.bank.requests(ORDER))
        .as("the key protects repeats of the resend")
        .isGreaterThan(2);

    run(4, ofDays(2));

    assertThat(shop.bank.charges(ORDER)).isEqualTo(2);
    assertNeedsAPerson();
  }

  @ParameterizedTest
  @CsvSource({
    "PROVIDER_KEYED, PROVIDER_KEYED,         ,     P2D",
    "PROVIDER_KEYED, PROVIDER_KEYED,         PT2H, PT3H",
    "PROVIDER_KEYED, PROVIDER_KEYED,         P7D,  P2D",
    "PROVIDER_KEYED, RECONCILE_BEFORE_RETRY, ,     PT1M",
    "PROVIDER_KEYED, IDEMPOTENT,             ,     PT1M",
    "IDEMPOTENT,     RECONCILE_BEFORE_RETRY, ,     PT1M",
    "IDEMPOTENT,     PROVIDER_KEYED,         ,     PT1M"
  })
  void requestThatIsNoLongerSafeToRepeat_isLookedUpFirst(
      ProviderSafety before, ProviderSafety after, @Nullable Duration newWindow, Duration wait) {
    shop.deploy(before);
    shop.enqueue(ORDER);
    shop.runAndReport(Bank.Status.PAID, WorkExit.reconcile("stored_error"));
    shop.runLater();
    assertThat(shop.effect(ORDER)).isEqualTo(Effect.NO);

    isQueueing = false;
    var release = Shop.contract(after);
    shop.deploy(newWindow == null ? release : release.idempotencyWindow(newWindow));
    lookups.clear();
    run(1, wait);

    assertThat(lookups).extracting(Work::state).containsExactly(LEASED);
    assertThat(shop.bank.charges(ORDER)).isOne();
    assertThat(shop.effect(ORDER)).isEqualTo(Effect.YES);
  }

  @ParameterizedTest
  @EnumSource(names = {"TIME_OUT", "PAY_THEN_TIME_OUT"})
  void declinedResend_saysNothingAboutTheFirstRequest(Reply first) {
    permitResend(first, DECLINE);
    shop.run();
    assertThat(shop.effect(ORDER)).isEqualTo(Effect.UNKNOWN);

    isQueueing = false;
    shop.settle();

    assertThat(shop.effect(ORDER)).isEqualTo(first == TIME_OUT ? Effect.NO : Effect.YES);
    assertThat(shop.bank.requests(ORDER)).isEqualTo(2);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void oneOperationForTwoUnansweredRequests_callsAPerson(boolean isDeclined) {
    permitResend(PAY_THEN_TIME_OUT, TIME_OUT);
    shop.run();
    shop.bank.first(ORDER).status = isDeclined ? Bank.Status.DECLINED : Bank.Status.PAID;
    isQueueing = false;

    shop.settle();

    if (isDeclined) {
      assertNeedsAPerson();
    } else {
      assertThat(shop.conflicts(ORDER)).containsExactly(POSSIBLE_DUPLICATE);
    }
  }

  @ParameterizedTest
  @CsvSource({"TIME_OUT, PAY", "PAY_THEN_TIME_OUT, PAY", "PAY_THEN_TIME_OUT, ACCEPT"})
  void successfulResend_isFollowedUpOnceAfterTheDelay(Reply first, Reply second) {
    shop.deploy(
        Shop.contract(RECONCILE_BEFORE_RETRY)
            .provider(Provider.named("bank").limit(Limit.concurrency(1))));
    permitResend(first, second);
    shop.run();
    if (second == Reply.ACCEPT) {
      shop.webhook(shop.bank.operations(ORDER).get(1).pay());
    }
    isQueueing = false;
    lookups.clear();

    run(1, ofSeconds(299));
    assertThat(lookups).isEmpty();
    assertThat(shop.conflicts(ORDER)).isEmpty();
    run(1, ofSeconds(2));
    assertThat(lookups).hasSize(1);
    run(1, ofDays(2));

    assertThat(lookups)
        .extracting(Work::state, Work::reference)
        .containsExactly(tuple(SUCCEEDED, Optional.empty()));
    assertThat(shop.conflicts(ORDER))
        .isEqualTo(first == TIME_OUT ? List.of() : List.of(DUPLICATE_EFFECT));
    assertThat(shop.callbacks(ORDER)).hasSize(1);
  }

  enum Confirmation {
    OPERATOR,
    OPERATOR_WITHOUT_REFERENCE,
    WEBHOOK,
    SETTLEMENT
  }

  @ParameterizedTest
  @CsvSource({
    "TIME_OUT, OPERATOR",
    "TIME_OUT, WEBHOOK",
    "PAY_THEN_TIME_OUT, OPERATOR",
    "PAY_THEN_TIME_OUT, OPERATOR_WITHOUT_REFERENCE",
    "PAY_THEN_TIME_OUT, WEBHOOK",
    "PAY_THEN_TIME_OUT, SETTLEMENT"
  })
  void disputedResend_callsAPersonAndIsFollowedUpOnceConfirmed(Reply first, Confirmation source) {
    shop.namesSuccesses = false;
    permitResend(first);
    shop.webhook(shop.bank.create(ORDER, shop.work(ORDER).providerKey(), Bank.Status.DECLINED));
    shop.run();
    isQueueing = false;
    run(2, ofDays(20));
    assertThat(shop.effect(ORDER)).isEqualTo(Effect.UNKNOWN);
    assertThat(shop.view(ORDER).needsAttention()).isTrue();
    assertThat(shop.conflicts(ORDER)).containsExactly(REJECTED_EFFECT);

    List<Bank.Operation> operations = shop.bank.operations(ORDER);
    Bank.Operation resend = operations.get(operations.size() - 1);
    switch (source) {
      case OPERATOR -> shop.resolve(shop.byId(ORDER), Shop.evidence(resend));
      case OPERATOR_WITHOUT_REFERENCE ->
          shop.resolve(shop.byId(ORDER), Evidence.applied("receipt"));
      case WEBHOOK -> shop.report(resend, Shop.Channel.WEBHOOK);
      case SETTLEMENT -> shop.report(resend, Shop.Channel.SETTLEMENT);
    }
    lookups.clear();
    run(2, ofHours(1));

    assertThat(lookups).extracting(Work::state).containsExactly(SUCCEEDED);
    assertThat(shop.bank.charges(ORDER)).isEqualTo(first == TIME_OUT ? 1 : 2);
    assertThat(shop.conflicts(ORDER).contains(DUPLICATE_EFFECT)).isEqualTo(first != TIME_OUT);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void followUpWithoutAnAnswer_becomesAConflictAfterADay(boolean fails) {
    permitResend(TIME_OUT);
    shop.run();
    isSearchDown = fails;

    run(2, ofHours(11));
    assertThat(shop.conflicts(ORDER)).isEmpty();
    run(1, ofHours(11));
    assertThat(shop.conflicts(ORDER)).containsExactly(POSSIBLE_DUPLICATE);

    lookups.clear();
    run(1, ofDays(1));
    assertThat(lookups).isEmpty();
  }

  @Test
  void overdueFollowUp_isReportedAndKeepsTheJob() {
    isQueueing = false;
    permitResend(TIME_OUT);
    shop.run();

    purgeAfter(ofDays(2));
    assertThat(shop.work(ORDER).isPurged()).isFalse();
    assertThat(shop.store.operator().failingCalls(WorkFilter.all(), 10)).hasSize(1);
    assertThatThrownBy(
            () ->
                shop.store.workStore().eraseWork(Store.SCOPE, Shop.CONTRACT, ORDER, Payment.AUDIT))
        .hasMessageContaining("follow-up lookup");

    shop.run();
    purgeAfter(ofHours(2));
    assertThat(shop.work(ORDER).isPurged()).isTrue();
  }

  @Test
  void resendUnderAManualRelease_isNotSentAndCallsAPerson() {
    permitResend(TIME_OUT);
    shop.deploy(ProviderSafety.MANUAL_RESOLUTION);

    for (int attempt = 2; attempt <= 25; attempt++) {
      assertThat(shop.state(ORDER)).isEqualTo(WorkState.READY);
      shop.advance(ofMinutes(65));
      shop.run();
      assertThat(shop.view(ORDER).attempt()).isEqualTo(attempt);
    }

    assertThat(shop.view(ORDER).needsAttention()).isTrue();
    assertThat(shop.bank.requests(ORDER)).isOne();
  }

  @Test
  void retryAfterADoubtfulRejection_withoutAReconciler_callsAPersonWhoCanCancelIt() {
    shop.enqueue(
        ORDER, request -> request.retryPolicy(RetryPolicy.maxAttempts(100)), PAY_THEN_TIME_OUT);
    shop.run();
    shop.bank.first(ORDER).decline();
    shop.disconnectStandby();
    shop.failOver();
    isQueueing = false;
    shop.settle();
    shop.retry(shop.byId(ORDER).includingRejected());
    shop.deploy(ProviderSafety.MANUAL_RESOLUTION);

    run(30, ofMinutes(65));
    assertThat(shop.state(ORDER)).isEqualTo(READY);
    assertThat(shop.effect(ORDER)).isEqualTo(Effect.NO);
    assertThat(shop.view(ORDER).code()).contains("lookup_failed");
    assertThat(shop.view(ORDER).needsAttention()).isTrue();

    assertThat(shop.cancel(ORDER).state()).isEqualTo(WorkState.CANCELED);
    assertThat(shop.bank.requests(ORDER)).isOne();
  }

  @Test
  void followUpThatNoWorkerMakes_isReportedUntilAPersonErasesTheJob() {
    permitResend(TIME_OUT);
    shop.run();

    purgeAfter(ofDays(30));
    assertThat(shop.store.operator().failingCalls(WorkFilter.all(), 10)).hasSize(1);

    shop.store.workStore().eraseWork(Store.SCOPE, Shop.CONTRACT, ORDER, Payment.AUDIT);
    assertThat(shop.store.operator().failingCalls(WorkFilter.all(), 10)).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"TIME_OUT, READY", "UNAVAILABLE, SUCCEEDED"})
  void resends_reopenTheCircuitOnlyIfTheyAreSpent(Reply resend, WorkState nextJob) {
    IntStream.range(0, 5).forEach(i -> shop.enqueue("order-" + i, TIME_OUT, resend));
    shop.run();
    shop.advance(ofMinutes(1));
    shop.attempt("probe");
    assertThat(shop.state("probe")).isEqualTo(SUCCEEDED);
    shop.runLater();
    shop.run();

    shop.attempt(ORDER);

    assertThat(shop.state(ORDER)).isEqualTo(nextJob);
  }

  @ParameterizedTest
  @EnumSource(names = {"PAID", "DECLINED"})
  void pendingJob_isLookedUpDailyAndNeverResent(Bank.Status outcome) {
    shop.attempt(ORDER, Reply.ACCEPT);

    run(4, ofHours(12));
    assertThat(lookups).extracting(Work::state).containsExactly(PENDING, PENDING);
    assertThat(shop.state(ORDER)).isEqualTo(PENDING);

    isQueueing = false;
    shop.bank.first(ORDER).status = outcome;
    run(1, ofDays(1));
    assertThat(shop.effect(ORDER)).isEqualTo(outcome == Bank.Status.PAID ? Effect.YES : Effect.NO);
    assertThat(shop.bank.requests(ORDER)).isOne();
  }

  @Test
  void customExecutorWithoutAReconciler_callsAPerson() {
    shop.reconciles = false;

    shop.attempt(ORDER, TIME_OUT);

    assertThat(shop.view(ORDER).needsAttention()).isTrue();
  }

  @Test
  void severalOperations_needReferencesAndAReconciler() {
    shop.attempt(ORDER, TIME_OUT);
    Evidence<String> unnamed = Evidence.applied("receipt");
    Evidence<String> two = Evidence.allOf(List.of(unnamed.reference("a"), unnamed.reference("b")));

    assertThatThrownBy(() -> Evidence.allOf(List.of(unnamed)))
        .hasMessageContainingAll("DUR100", "reference");
    assertThatThrownBy(() -> shop.resolve(shop.byId(ORDER), two))
        .hasMessageContainingAll("DUR100", "only a reconciler");
  }

  private static Reply[] timeouts() {
    return Collections.nCopies(100, PAY_THEN_TIME_OUT).toArray(Reply[]::new);
  }

  private void permitResend(Reply... replies) {
    shop.attempt(ORDER, replies);
    shop.runLater();
    assertThat(shop.state(ORDER)).isEqualTo(READY);
  }

  private void run(int times, Duration interval) {
    for (int i = 0; i < times; i++) {
      shop.advance(interval);
      shop.run();
    }
  }

  private void purgeAfter(Duration wait) {
    shop.advance(wait);
    shop.store.workStore().purge(RetentionPolicy.of(ofHours(1), ofDays(400)), ofMinutes(5));
  }

  private void assertNeedsAPerson() {
    assertThat(shop.view(ORDER).needsAttention()).isTrue();
    assertThat(shop.effect(ORDER)).isEqualTo(Effect.UNKNOWN);
    assertThat(shop.view(ORDER).suspendReason()).contains(SuspendReason.NOT_FOUND);
  }

  private void assertPaidOnce() {
    assertThat(shop.bank.charges(ORDER)).isOne();
    assertThat(shop.callbacks(ORDER)).containsExactly(new Shop.Notification(SUCCEEDED, Effect.YES));
    assertThat(shop.conflicts(ORDER)).isEmpty();
  }
}
