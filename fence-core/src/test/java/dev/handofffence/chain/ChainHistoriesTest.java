package dev.handofffence.chain;

import static dev.handofffence.ProviderSafety.MANUAL_RESOLUTION;
import static dev.handofffence.ReplaceResult.Status.ALREADY_REPLACED;
import static dev.handofffence.ReplaceResult.Status.CANCELED;
import static dev.handofffence.ReplaceResult.Status.MAY_HAVE_EFFECT;
import static dev.handofffence.ReplaceResult.Status.REPLACED;
import static dev.handofffence.chain.Checkout.KEY;
import static dev.handofffence.chain.Checkout.WHY;
import static dev.handofffence.operator.WorkConflict.Kind.DUPLICATE_EFFECT;
import static java.time.Duration.ofDays;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.handofffence.Effect;
import dev.handofffence.Outcome;
import dev.handofffence.Problem;
import dev.handofffence.WorkState;
import dev.handofffence.fixture.Store;
import dev.handofffence.fixture.Waits;
import dev.handofffence.operator.DisplayStatus;
import dev.handofffence.operator.Settlement;
import dev.handofffence.operator.SettlementLine;
import dev.handofffence.operator.WorkFilter;
import dev.handofffence.operator.WorkView;
import dev.handofffence.store.RetentionPolicy;
import dev.handofffence.tools.ChainView;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** Plays what can happen to an order that is charged again, and judges it by the bank's books. */
class ChainHistoriesTest {
  @AutoClose private final Store store = new Store();
  private final Checkout order =
      new Checkout("shop", MANUAL_RESOLUTION, store.queue(), store.dispatcher(), store.operator());

  @Test
  void decline() {
    order.start();

    assertPaidOnlyBy(2);
    assertThat(order.conflicts()).isEmpty();
  }

  @Test
  void returnedPayment() {
    order.declines = _ -> false;
    order.start();

    order.returns(1);

    assertPaidOnlyBy(2);
    assertThat(order.conflicts()).isEmpty();
  }

  @Test
  void lateSuccess_beforeTheClaim() {
    order.start();
    order.paysLate(1);
    order.settle();
    assertThat(order.job(2).status()).isEqualTo(DisplayStatus.BLOCKED);

    order.resolve(1);

    assertPaidOnlyBy(1);
    assertThat(order.job(2).state()).isEqualTo(WorkState.CANCELED);
    assertThat(order.job(2).code()).contains("earlier_job_applied");
  }

  @Test
  void lateSuccess_whoseCallbackIsDelayed() {
    order.start();
    order.paysLate(1);
    store.database.execute("UPDATE durable.completion_event SET due_at = now() + interval '1 day'");
    order.later();

    order.resolve(1);

    assertPaidOnlyBy(1);
  }

  @Test
  void lateSuccess_betweenClaimAndHandoff() {
    order.start();
    order.afterClaim = _ -> order.paysLate(1);
    order.later();

    order.resolve(1);

    assertPaidOnlyBy(1);
  }

  @Test
  void confirmedSuccess_betweenClaimAndHandoff() {
    order.start();
    order.afterClaim = _ -> paysLateAndIsResolved(1);

    assertPaidOnlyBy(1);
    assertThat(order.job(2).state()).isEqualTo(WorkState.CANCELED);
  }

  @Test
  void lateSuccess_duringTheSend_alerts() {
    order.start();
    order.duringSend = _ -> paysLateAndIsResolved(1);

    assertPaidTwiceWithAConflict();
  }

  @Test
  void lateSuccess_afterThePayment_alerts() {
    order.start();
    order.later();

    paysLateAndIsResolved(1);

    assertPaidTwiceWithAConflict();
  }

  @Test
  void correction_afterThePayment_alerts() {
    order.start();
    order.later();

    order.books.add(1);
    order.operator.correct(order.filter(1), Outcome.applied("paid", order.reference(1)), WHY);

    assertPaidTwiceWithAConflict();
  }

  @Test
  void duplicate_isNotReportedAgainOnceAPersonHasClosedIt() {
    order.start();
    order.later();
    paysLateAndIsResolved(1);
    order.operator.conflicts().forEach(conflict -> order.operator.acknowledge(conflict, WHY));

    order
        .operator
        .settlements()
        .applyReport(Settlement.ofStatuses(order.card.name()), paid(2), WHY);
    order.queue.cancel(order.card, KEY);

    assertThat(order.conflicts()).isEmpty();
  }

  @Test
  void oneReportThatShowsBothPayments_alerts() {
    order.declines = _ -> true;
    order.start();
    order.replacesInCallback = false;
    order.later();
    order.books.add(1);
    order.books.add(2);

    order
        .operator
        .settlements()
        .applyReport(Settlement.ofStatuses(order.card.name()), paid(1, 2), WHY);
    order.resolve(1);
    order.resolve(2);

    assertPaidTwiceWithAConflict();
  }

  @Test
  void falseEvidence() {
    order.start();
    order.reportsSuccess(1);
    order.settle();
    assertThat(order.books).isEmpty();

    order.resolve(1);

    assertPaidOnlyBy(2);
    assertThat(order.jobs()).hasSize(2);
  }

  @Test
  void falseEvidence_withoutAFurtherCallOfTheApplication() {
    order.start();
    order.replacesInCallback = false;
    order.reportsSuccess(1);
    order.settle();

    order.resolve(1);
    order.run();

    assertThat(order.books).containsExactly(2);
  }

  @Test
  void falseEvidence_thatStopsAHandoff_usesNoAttempt() {
    order.start();
    order.replacesInCallback = false;
    order.afterClaim = _ -> order.reportsSuccess(1);
    order.later();
    assertThat(order.books).isEmpty();

    order.resolve(1);

    assertPaidOnlyBy(2);
  }

  @Test
  void falseEvidence_thatEndsBeforeTheRefusalIsRecorded_usesNoAttempt() {
    order.start();
    order.replacesInCallback = false;
    order.afterClaim = _ -> order.reportsSuccess(1);
    order.afterRefusal =
        _ -> {
          order.afterClaim = _ -> {};
          order.resolve(1);
        };

    assertPaidOnlyBy(2);
    assertThat(order.job(1).effect()).isEqualTo(Effect.NO);
  }

  @Test
  void retryOfAllRejectedJobs() {
    order.start();
    order.later();
    order.declines = _ -> false;

    var result = order.operator.retry(WorkFilter.all().includingRejected(), WHY);

    assertThat(result.refused()).isEqualTo(Map.of(Problem.WORK_REPLACED, 1L));
    assertPaidOnlyBy(2);
  }

  @Test
  void retryWithEveryOption() {
    order.start();
    order.declines = _ -> false;

    var result = order.operator.retry(order.filter(1).includingRejected().includingCanceled(), WHY);

    assertThat(result.refused()).isEqualTo(Map.of(Problem.WORK_REPLACED, 1L));
    assertPaidOnlyBy(2);
  }

  @Test
  void retryOfTheReplacement_waitsForADoubtAndIsRefusedAfterASuccess() {
    order.declines = _ -> true;
    order.start();
    order.replacesInCallback = false;
    order.later();
    order.declines = _ -> false;
    order.paysLate(1);
    WorkFilter second = order.filter(2).includingRejected().includingCanceled();

    assertThat(order.operator.retry(second, WHY).changed()).isOne();
    order.run();
    order.resolve(1);

    assertThat(order.operator.retry(second, WHY).refused())
        .isEqualTo(Map.of(Problem.EFFECT_CONFIRMED, 1L));
    assertPaidOnlyBy(1);
  }

  @Test
  void concurrentReplacementsWithTwoContracts() throws SQLException {
    order.replacesInCallback = false;
    order.start();

    try (Connection first = store.runtime().getConnection()) {
      first.setAutoCommit(false);
      order.queue.in(first).replace(order.card, order.delayed(order.card, KEY));
      var second = CompletableFuture.supplyAsync(() -> order.replace(1, order.debit));
      Waits.untilWaiting(store.database, 1);
      first.commit();
      assertThat(second.join()).isEqualTo(ALREADY_REPLACED);
    }

    assertPaidOnlyBy(2);
  }

  @Test
  void chainOfThree_whoseFirstJobPaysLate() {
    order.declines = job -> job < 3;
    order.start();
    order.later();
    order.paysLate(1);
    order.settle();

    order.resolve(1);

    assertPaidOnlyBy(1);
  }

  @Test
  void chainOfThree_whoseSecondJobIsReplacedAfterTheEvidence() {
    order.declines = job -> job < 3;
    order.start();
    order.duringSend = _ -> order.paysLate(1);
    order.later();
    order.settle();
    assertThat(order.job(3).status()).isEqualTo(DisplayStatus.BLOCKED);
    assertThat(chain().effect()).isEqualTo(Effect.UNKNOWN);
    assertThat(chain().jobs()).map(WorkView::key).hasSize(3).isSorted();

    order.resolve(1);

    assertPaidOnlyBy(1);
  }

  /** The webhook holds the first job's lock, and waits for the one that the callback holds. */
  @Test
  void chainOfThree_whoseEvidenceWaitsForTheReplacingCallback() {
    order.declines = job -> job < 3;
    order.start();
    var webhook = new AtomicReference<CompletableFuture<Void>>();
    order.inCallback =
        _ -> {
          order.inCallback = _ -> {};
          webhook.set(CompletableFuture.runAsync(() -> order.paysLate(1)));
          Waits.untilWaiting(store.database, 1);
        };
    order.later();
    webhook.get().join();
    order.settle();
    assertThat(order.job(3).status()).isEqualTo(DisplayStatus.BLOCKED);

    order.resolve(1);

    assertPaidOnlyBy(1);
  }

  @Test
  void replacementInAnOldSnapshot_fails() throws SQLException {
    order.declines = job -> job < 3;
    order.start();
    order.replacesInCallback = false;
    order.later();
    var third = order.delayed(order.card, order.job(2).key());

    try (Connection old = store.database.runtime().getConnection()) {
      old.setAutoCommit(false);
      old.setTransactionIsolation(Connection.TRANSACTION_REPEATABLE_READ);
      order.queue.in(old).find(order.card, KEY);
      paysLateAndIsResolved(1);
      assertThatThrownBy(() -> order.queue.in(old).replace(order.card, third))
          .rootCause()
          .hasFieldOrPropertyWithValue("SQLState", "40001");
    }

    assertThat(order.replace(2, order.card)).isEqualTo(MAY_HAVE_EFFECT);
    assertPaidOnlyBy(1);
  }

  @Test
  void purgedJob_thatPaysLate() {
    order.start();
    purge(RetentionPolicy.of(ofDays(30)));
    assertThat(order.queue.find(order.card, KEY).orElseThrow().isPurged()).isTrue();
    order.paysLate(1);
    order.settle();

    order.resolve(1);

    assertPaidOnlyBy(1);
  }

  @Test
  void purgedJob_thatIsReplaced() {
    order.replacesInCallback = false;
    order.start();
    purge(RetentionPolicy.of(ofDays(30)));

    assertThat(order.replace(1, order.debit)).isEqualTo(REPLACED);

    assertPaidOnlyBy(2);
  }

  @Test
  void keys_areKeptWhileAJobOfTheChainCanSend() {
    order.declines = job -> job < 3;
    order.start();
    order.later();

    purge(RetentionPolicy.of(ofDays(7), ofDays(30)));
    order.paysLate(1);
    order.settle();
    order.resolve(1);

    assertPaidOnlyBy(1);
  }

  @Test
  void keyOfThePayment_isKeptAsLongAsAnEarlierOne() {
    order.replacesInCallback = false;
    order.start();
    order.replace(1, order.debit);
    order.later();

    purge(
        RetentionPolicy.of(ofDays(30))
            .forContract(order.debit.name(), RetentionPolicy.of(ofDays(7), ofDays(30))));
    paysLateAndIsResolved(1);

    assertThat(order.books).containsExactlyInAnyOrder(1, 2);
    assertThat(order.conflicts()).contains(DUPLICATE_EFFECT);
  }

  @Test
  void lateSuccess_afterTheLifetimeOfTheKeys_alerts() {
    order.start();
    order.later();
    UUID providerKey = order.job(1).providerKey();

    purge(RetentionPolicy.of(ofDays(7), ofDays(30)));
    purge(RetentionPolicy.of(ofDays(7), ofDays(30)));
    order.queue.reportOutcome(order.card, providerKey, order.reference(1), Outcome.applied("paid"));

    assertThat(order.jobs()).isEmpty();
    assertThat(order.operator.settlements().foreignOperations()).hasSize(1);
  }

  @Test
  void refundOfALateSuccess_doesNotWakeTheReplacement() {
    order.start();
    paysLateAndIsResolved(1);

    order.returns(1);
    order.settle();

    assertThat(order.books).isEmpty();
  }

  @Test
  void cancelingTheFirstKey_cancelsTheLiveJob_evenOfAPurgedChain() {
    order.declines = job -> job < 3;
    order.start();
    order.later();
    purge(RetentionPolicy.of(ofDays(30)));

    assertThat(order.queue.cancel(order.card, KEY).orElseThrow().effect()).isEqualTo(Effect.NO);
    order.operator.retry(order.filter(3).includingCanceled(), WHY);
    order.operator.cancel(order.filter(1), WHY);
    order.settle();

    assertThat(order.books).isEmpty();
    assertThat(order.jobs()).singleElement().returns(WorkState.CANCELED, job -> job.state());
  }

  @Test
  void cancellationThatComesTooLate_doesNotSayNo() {
    order.start();
    var whileSending = new AtomicReference<Effect>();
    order.duringSend =
        _ -> whileSending.set(order.queue.cancel(order.card, KEY).orElseThrow().effect());
    order.later();

    assertThat(whileSending).hasValue(Effect.UNKNOWN);
    assertThat(order.queue.cancel(order.card, KEY).orElseThrow().effect()).isEqualTo(Effect.YES);
  }

  @Test
  void cancellationBetweenTheDeclineAndItsCallback_preventsTheReplacement() {
    order.replacesInCallback = false;
    order.start();

    order.queue.cancel(order.card, KEY);

    assertThat(order.replace(1, order.card)).isEqualTo(CANCELED);
    assertThat(order.jobs()).hasSize(1);
  }

  private void paysLateAndIsResolved(int job) {
    order.paysLate(job);
    order.resolve(job);
  }

  private Stream<SettlementLine> paid(Integer... jobs) {
    return Stream.of(jobs).map(job -> SettlementLine.applied(order.reference(job)));
  }

  /** Applies a policy 40 days after the jobs have finished. */
  private void purge(RetentionPolicy policy) {
    store.database.execute(
        """
        INSERT INTO durable.clock_advance VALUES (clock_timestamp(), '40 days');
        UPDATE durable.work SET finished_at = finished_at - interval '40 days'
        """);
    store.workStore().purge(policy, Duration.ofMinutes(2));
  }

  private void assertPaidOnlyBy(int job) {
    order.settle();
    assertThat(order.books).containsExactly(job);
    assertThat(order.conflicts()).doesNotContain(DUPLICATE_EFFECT);
    assertThat(order.jobs()).allMatch(each -> each.state().isTerminal());
  }

  private void assertPaidTwiceWithAConflict() {
    order.settle();
    assertThat(order.books).containsExactlyInAnyOrder(1, 2);
    assertThat(order.conflicts()).containsExactly(DUPLICATE_EFFECT);
    assertThat(chain().description()).contains("more than once");
  }

  private ChainView chain() {
    return order.operator.tools().chain(order.jobs().getLast()).orElseThrow();
  }
}
