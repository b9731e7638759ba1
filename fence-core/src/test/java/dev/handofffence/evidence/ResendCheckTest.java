package dev.handofffence.evidence;

import static dev.handofffence.ProviderSafety.PROVIDER_KEYED;
import static dev.handofffence.ProviderSafety.RECONCILE_BEFORE_RETRY;
import static dev.handofffence.evidence.Bank.Reply.DECLINE;
import static dev.handofffence.evidence.Bank.Reply.PAY;
import static dev.handofffence.evidence.Bank.Reply.PAY_THEN_TIME_OUT;
import static dev.handofffence.evidence.Bank.Reply.TIME_OUT;
import static dev.handofffence.evidence.Bank.Reply.UNAVAILABLE;
import static dev.handofffence.evidence.Shop.ORDER;
import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.Effect;
import dev.handofffence.Evidence;
import dev.handofffence.Outcome;
import dev.handofffence.WorkState;
import dev.handofffence.evidence.Shop.Notification;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the lookup before a job that an operator has ruled out is sent again. */
class ResendCheckTest {

  @AutoClose private final Shop shop = new Shop();

  @BeforeEach
  void deploy() {
    shop.deploy(RECONCILE_BEFORE_RETRY);
    shop.reconciles = true;
    shop.ifAbsent = Evidence.notFound();
  }

  @Test
  void wrongFinding_paysOnce() {
    shop.attempt(ORDER, PAY_THEN_TIME_OUT);

    shop.resolve(shop.byId(ORDER), Evidence.ruledOut());
    shop.settle();

    assertThat(shop.bank.requests(ORDER)).isOne();
    assertThat(shop.effect(ORDER)).isEqualTo(Effect.YES);
    assertThat(shop.conflicts(ORDER)).isEmpty();
  }

  @Test
  void pendingPayment_stopsTheSend() {
    shop.attempt(ORDER, TIME_OUT);
    shop.reconciler = (job, cancellation) -> Outcome.pending("de_1", Duration.ofDays(14));

    shop.resolve(shop.byId(ORDER), Evidence.ruledOut());
    shop.settle();

    assertThat(shop.bank.requests(ORDER)).isOne();
    assertThat(shop.state(ORDER)).isEqualTo(WorkState.PENDING);
  }

  /** No regular lookup runs, as if the provider's search had failed right after the check. */
  @Test
  void payment_isRecordedWithTheStop_soThatNoRetryRepeatsAnExpiredKey() {
    shop.deploy(PROVIDER_KEYED);
    shop.attempt(ORDER, PAY_THEN_TIME_OUT);
    shop.advance(Duration.ofDays(2));
    shop.resolve(shop.byId(ORDER), Evidence.ruledOut());

    shop.run();
    shop.retry(Shop.byContract());
    shop.run();

    assertThat(shop.bank.charges(ORDER)).isOne();
    assertThat(shop.work(ORDER).result()).contains("receipt");
    assertThat(shop.callbacks(ORDER))
        .containsExactly(new Notification(WorkState.SUCCEEDED, Effect.YES));
    assertThat(shop.conflicts(ORDER)).isEmpty();
  }

  @Test
  void successWithoutAReference_isRecordedWithTheStop() {
    shop.namesSuccesses = false;
    shop.attempt(ORDER, PAY_THEN_TIME_OUT);
    shop.resolve(shop.byId(ORDER), Evidence.ruledOut());

    shop.run();

    assertThat(shop.effect(ORDER)).isEqualTo(Effect.YES);
    assertThat(shop.conflicts(ORDER)).isEmpty();
  }

  @Test
  void pendingPayment_getsItsTimeoutWithTheStop() {
    shop.attempt(ORDER, TIME_OUT);
    shop.reconciler = (_, _) -> Outcome.pending("de_1", Duration.ofDays(14));
    shop.resolve(shop.byId(ORDER), Evidence.ruledOut());

    shop.run();
    shop.advance(Duration.ofDays(13));
    assertThat(shop.work(ORDER).reference()).contains("de_1");
    assertThat(shop.list(Shop.byContract().needingAttention())).isEmpty();

    shop.advance(Duration.ofDays(2));
    assertThat(shop.list(Shop.byContract().needingAttention())).hasSize(1);
  }

  @Test
  void requestThatIsAcceptedWithoutAnId_isNotRepeatedWithAnExpiredKey() {
    shop.deploy(PROVIDER_KEYED);
    shop.attempt(ORDER, PAY_THEN_TIME_OUT);
    shop.advance(Duration.ofDays(2));
    shop.reconciler = (_, _) -> Outcome.accepted(Duration.ofDays(5));
    shop.resolve(shop.byId(ORDER), Evidence.ruledOut());

    shop.run();
    assertThat(shop.retry(Shop.byContract()).changed()).isZero();
    assertThat(shop.state(ORDER)).isEqualTo(WorkState.PENDING);

    shop.webhook(shop.bank.operations(ORDER).getFirst());
    assertThat(shop.effect(ORDER)).isEqualTo(Effect.YES);
    assertThat(shop.conflicts(ORDER)).isEmpty();
  }

  @Test
  void returnBesideAnUnreadableOperation_leavesTheJobUnknown() {
    shop.attempt(ORDER, TIME_OUT);
    shop.reconciler =
        (_, _) ->
            Evidence.allOf(List.of(Outcome.reversed("closed_account", "a"), Outcome.unknown()));
    shop.resolve(shop.byId(ORDER), Evidence.ruledOut());

    shop.settle();

    assertThat(shop.bank.requests(ORDER)).isOne();
    assertThat(shop.effect(ORDER)).isEqualTo(Effect.UNKNOWN);
  }

  /** The report can arrive after another attempt has taken the declined operation up again. */
  @Test
  void decline_isNotRecorded() {
    shop.attempt(ORDER, TIME_OUT);
    shop.reconciler =
        (_, _) ->
            Evidence.allOf(
                List.of(
                    Outcome.rejected("no_funds", "a"), Outcome.reversed("closed_account", "b")));
    shop.resolve(shop.byId(ORDER), Evidence.ruledOut());

    shop.run();

    assertThat(shop.details(ORDER).outcomes())
        .flatMap(it -> it.reference().stream().toList())
        .containsExactly("b");
  }

  @Test
  void returnedPayment_endsTheJob_andOutlastsItsLateWebhook() {
    shop.attempt(ORDER, PAY_THEN_TIME_OUT);
    Bank.Operation payment = shop.bank.operations(ORDER).getFirst();
    shop.reconciler = (_, _) -> Outcome.reversed("closed_account", payment.reference);
    shop.resolve(shop.byId(ORDER), Evidence.ruledOut());

    shop.run();
    shop.webhook(payment);
    shop.settle();

    assertThat(shop.bank.requests(ORDER)).isOne();
    assertThat(shop.callbacks(ORDER))
        .containsExactly(new Notification(WorkState.FAILED, Effect.NO));
    assertThat(shop.work(ORDER).code()).contains("closed_account");
  }

  @Test
  void returnThatIsKnown_doesNotStopTheRetry() {
    shop.attempt(ORDER, PAY_THEN_TIME_OUT, PAY);
    Bank.Operation payment = shop.bank.operations(ORDER).getFirst();
    shop.reconciler = (_, _) -> Outcome.reversed("closed_account", payment.reference);
    shop.resolve(shop.byId(ORDER), Evidence.ruledOut());
    shop.run();

    shop.retry(shop.byId(ORDER).includingRejected());
    shop.settle();

    assertThat(shop.bank.requests(ORDER)).isEqualTo(2);
    assertThat(shop.effect(ORDER)).isEqualTo(Effect.YES);
  }

  @Test
  void bulkFinding_sendsOnlyTheJobsThatAreStillUnpaid() {
    shop.attempt("queued", TIME_OUT);
    shop.attempt("lost", TIME_OUT);
    shop.settle();
    shop.bank.create("queued", shop.work("queued").providerKey(), Bank.Status.PAID);

    assertThat(shop.resolve(Shop.byContract().code("not_found"), Evidence.ruledOut()).changed())
        .isEqualTo(2);
    shop.settle();

    assertThat(shop.bank.charges("queued")).isOne();
    assertThat(shop.bank.charges("lost")).isOne();
  }

  @Test
  void retryOfAFinishedJob_findsThePaymentThatAFailoverLost() {
    shop.attempt(ORDER, DECLINE, PAY);
    shop.disconnectStandby();
    shop.retry(shop.byId(ORDER).includingRejected());
    shop.run();
    shop.failOver();

    shop.resolve(shop.byId(ORDER), Evidence.ruledOut());
    shop.retry(shop.byId(ORDER).includingRejected());
    shop.settle();

    assertThat(shop.bank.charges(ORDER)).isOne();
    assertThat(shop.effect(ORDER)).isEqualTo(Effect.YES);
  }

  @Test
  void attemptWithoutAnEffect_doesNotUseUpTheCheck() {
    shop.attempt(ORDER, TIME_OUT, UNAVAILABLE);
    shop.resolve(shop.byId(ORDER), Evidence.ruledOut());
    shop.run();
    assertThat(shop.bank.requests(ORDER)).isEqualTo(2);

    shop.bank.create(ORDER, shop.work(ORDER).providerKey(), Bank.Status.PAID);
    shop.settle();

    assertThat(shop.bank.charges(ORDER)).isOne();
  }

  @Test
  void reconcilerThatThrows_letsTheFindingStand() {
    shop.reconciler =
        (job, cancellation) -> {
          throw new IllegalStateException("the search is down");
        };
    shop.attempt(ORDER, TIME_OUT);

    shop.resolve(shop.byId(ORDER), Evidence.ruledOut());
    shop.run();

    assertThat(shop.effect(ORDER)).isEqualTo(Effect.YES);
  }

  @Tag("slow")
  @Test
  void reconcilerThatNeverReturns_letsTheFindingStand() {
    shop.deploy(Shop.contract(RECONCILE_BEFORE_RETRY).leaseDuration(Duration.ofSeconds(10)));
    var never = new CompletableFuture<Evidence<String>>();
    var canceled = new CompletableFuture<Void>();
    shop.attempt(ORDER, TIME_OUT);
    shop.resolve(shop.byId(ORDER), Evidence.ruledOut());
    shop.reconciler =
        (job, cancellation) -> {
          var registration = cancellation.onCancel(() -> canceled.complete(null));
          try (registration) {
            return never.join();
          }
        };

    try {
      shop.run();

      assertThat(shop.effect(ORDER)).isEqualTo(Effect.YES);
      assertThat(canceled).succeedsWithin(Payment.TIMEOUT);
    } finally {
      never.complete(Outcome.unknown());
    }
  }

  @Tag("slow")
  @Test
  void callsThatNeverReturn_takeAtMostTwoThreadsPerSlot() {
    shop.deploy(Shop.contract(RECONCILE_BEFORE_RETRY).leaseDuration(Duration.ofSeconds(10)));
    List<String> orders = List.of("first", "second", "third");
    var never = new CompletableFuture<Evidence<String>>();
    var calls = new AtomicInteger();
    for (String order : orders) {
      shop.attempt("healthy-" + order);
      shop.attempt(order, TIME_OUT);
    }
    orders.forEach(order -> shop.resolve(shop.byId(order), Evidence.ruledOut()));
    shop.reconciler =
        (job, cancellation) -> {
          calls.incrementAndGet();
          return never.join();
        };

    try {
      shop.run();

      assertThat(orders).map(shop::effect).containsOnly(Effect.YES);
      assertThat(calls).hasValue(2);
    } finally {
      never.complete(Outcome.unknown());
    }
  }
}
