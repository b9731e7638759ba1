package dev.handofffence.evidence;

import static dev.handofffence.ProviderSafety.PROVIDER_KEYED;
import static dev.handofffence.ProviderSafety.RECONCILE_BEFORE_RETRY;
import static dev.handofffence.WorkState.FAILED;
import static dev.handofffence.WorkState.READY;
import static dev.handofffence.WorkState.SUCCEEDED;
import static dev.handofffence.evidence.Bank.Reply.ACCEPT;
import static dev.handofffence.evidence.Shop.ORDER;
import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.Effect;
import dev.handofffence.OutcomeStatus;
import dev.handofffence.ProviderSafety;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkState;
import dev.handofffence.evidence.Bank.Operation;
import dev.handofffence.evidence.Bank.Reply;
import dev.handofffence.evidence.Shop.Match;
import dev.handofffence.evidence.Shop.Notification;
import dev.handofffence.operator.SuspendReason;
import dev.handofffence.operator.WorkConflict;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that a webhook finishes a job only if that job could have created the operation. */
class WebhookMatchingTest {

  @AutoClose private final Shop shop = new Shop();

  /** Another application on the same bank account has an order with the same number. */
  @ParameterizedTest
  @CsvSource({
    "IDEMPOTENT, BY_PROVIDER_KEY",
    "PROVIDER_KEYED, BY_PROVIDER_KEY",
    "PROVIDER_KEYED, BY_REFERENCE",
    "RECONCILE_BEFORE_RETRY, BY_REFERENCE",
    "MANUAL_RESOLUTION, BY_PROVIDER_KEY"
  })
  void foreignSuccess_leavesAScheduledJobAlone(ProviderSafety safety, Match match) {
    shop.deploy(safety);
    shop.enqueue(ORDER, request -> request.delay(Duration.ofDays(3)));

    OutcomeStatus status = shop.webhook(foreign(Bank.Status.PAID), match);
    shop.run();
    assertThat(shop.state(ORDER)).isEqualTo(READY);
    assertThat(shop.callbacks(ORDER)).isEmpty();
    assertThat(status).isEqualTo(OutcomeStatus.NOT_FOUND);

    shop.advance(Duration.ofDays(3));
    shop.run();
    assertThat(shop.bank.charges(ORDER)).isOne();
    assertThat(shop.conflicts(ORDER)).isEmpty();
  }

  @Test
  void successThatOnlyAFailoverExplained_standsIfNoDataWasLost() {
    shop.enqueue(ORDER);
    shop.disconnectStandby();
    shop.failOver();
    Operation paid = shop.bank.create(ORDER, shop.work(ORDER).providerKey(), Bank.Status.PAID);
    shop.webhook(paid);

    shop.confirmNoDataLoss();

    assertThat(shop.webhook(paid)).isEqualTo(OutcomeStatus.DUPLICATE);
    assertThat(shop.effect(ORDER)).isEqualTo(Effect.YES);
  }

  @Test
  void successForAnotherContract_doesNotHoldUpTheJobWithItsProviderKey() {
    shop.enqueue(ORDER);
    Operation other = shop.bank.create("refund", shop.work(ORDER).providerKey(), Bank.Status.PAID);
    shop.deploy(
        WorkContract.of("refund", String.class, String.class, PROVIDER_KEYED)
            .idempotencyWindow(Duration.ofHours(24)));
    assertThat(shop.webhook(other)).isEqualTo(OutcomeStatus.NOT_FOUND);

    shop.deploy(PROVIDER_KEYED);
    shop.run();

    assertThat(shop.state(ORDER)).isEqualTo(SUCCEEDED);
    assertThat(shop.details(ORDER).permits()).hasSize(1);
  }

  @Tag("slow")
  @ParameterizedTest
  @EnumSource
  void foreignWebhooks_changeNothingAfterAnAttempt(Reply reply) {
    shop.attempt(ORDER, reply);
    WorkState state = shop.state(ORDER);
    Effect effect = shop.effect(ORDER);

    for (Match match : Match.values()) {
      for (Bank.Status status : List.of(Bank.Status.DECLINED, Bank.Status.PAID)) {
        assertThat(shop.webhook(foreign(status), match)).isEqualTo(OutcomeStatus.NOT_FOUND);
      }
    }

    assertThat(shop.state(ORDER)).isEqualTo(state);
    assertThat(shop.effect(ORDER)).isEqualTo(effect);
    assertThat(shop.conflicts(ORDER)).isEmpty();
  }

  @Tag("slow")
  @ParameterizedTest
  @EnumSource
  void successThatNoAttemptExplains_stopsTheJobUntilItIsResolved(ProviderSafety safety) {
    shop.deploy(safety);
    shop.reconciles = safety == RECONCILE_BEFORE_RETRY;
    shop.enqueue(ORDER);
    Operation paid = shop.bank.create(ORDER, shop.work(ORDER).providerKey(), Bank.Status.PAID);

    assertThat(shop.webhook(paid)).isEqualTo(OutcomeStatus.CONFLICT);
    shop.retry(shop.byId(ORDER));
    shop.settle();
    assertStoppedByAnUnexpectedEffect();

    shop.resolve(shop.byId(ORDER), Shop.evidence(paid));
    shop.run();
    assertThat(shop.bank.requests(ORDER)).isZero();
    assertThat(shop.callbacks(ORDER)).containsExactly(new Notification(SUCCEEDED, Effect.YES));
  }

  @Test
  void successThatNoAttemptExplains_stopsTheHandoffOfARunningAttempt() {
    shop.enqueue(ORDER);
    Operation paid = shop.bank.create(ORDER, shop.work(ORDER).providerKey(), Bank.Status.PAID);
    shop.beforeHandoff = () -> shop.webhook(paid);

    shop.settle();

    assertThat(shop.bank.requests(ORDER)).isZero();
    assertThat(shop.effect(ORDER)).isNotEqualTo(Effect.NO);
  }

  @Tag("slow")
  @ParameterizedTest
  @ValueSource(ints = {0, 6})
  void successBeforeTheEnqueue_countsWhenTheJobAppears(int days) throws SQLException {
    Operation paid = shop.bank.create(ORDER, shop.futureProviderKey(ORDER), Bank.Status.PAID);
    assertThat(shop.webhook(paid)).isEqualTo(OutcomeStatus.NOT_FOUND);
    shop.advance(Duration.ofDays(days));
    shop.run();

    shop.attempt(ORDER);
    shop.runLater();

    assertStoppedByAnUnexpectedEffect();
  }

  @Tag("slow")
  @ParameterizedTest
  @CsvSource({
    "BY_PROVIDER_KEY, PAID, SUCCEEDED, YES",
    "BY_PROVIDER_KEY, DECLINED, FAILED, NO",
    "BY_REFERENCE, PAID, SUCCEEDED, YES",
    "BY_REFERENCE, DECLINED, FAILED, NO"
  })
  void webhookBeforeTheResponse_countsWhenTheReferenceIsStored(
      Match match, Bank.Status status, WorkState state, Effect effect) {
    shop.deploy(RECONCILE_BEFORE_RETRY);
    shop.bank.beforeResponse = operation -> shop.webhook(operation, match, status);

    shop.attempt(ORDER, ACCEPT);
    shop.runLater();

    assertThat(shop.bank.requests(ORDER)).isOne();
    assertThat(shop.callbacks(ORDER)).containsExactly(new Notification(state, effect));
    assertThat(shop.conflicts(ORDER)).isEmpty();
  }

  @Tag("slow")
  @ParameterizedTest
  @EnumSource
  void successOfALostJob_finishesItsRepeatedEnqueue(ProviderSafety safety) {
    shop.deploy(safety);
    shop.disconnectStandby();
    shop.attempt(ORDER, ACCEPT);
    shop.failOver();
    assertThat(shop.webhook(shop.bank.first(ORDER).pay())).isEqualTo(OutcomeStatus.NOT_FOUND);

    shop.attempt(ORDER);
    shop.runLater();

    assertThat(shop.bank.requests(ORDER)).isOne();
    assertThat(shop.state(ORDER)).isEqualTo(SUCCEEDED);
    assertThat(shop.conflicts(ORDER)).isEmpty();
  }

  /** A failover loses Alice's order, and the application's sequence gives its number to Bob. */
  @Tag("slow")
  @ParameterizedTest
  @CsvSource({
    "PROVIDER_KEYED, BY_PROVIDER_KEY, true",
    "PROVIDER_KEYED, BY_PROVIDER_KEY, false",
    "PROVIDER_KEYED, BY_REFERENCE, true",
    "MANUAL_RESOLUTION, BY_PROVIDER_KEY, true"
  })
  void successOfALostJob_doesNotFinishAnotherJobWithItsKey(
      ProviderSafety safety, Match match, boolean aliceFirst) {
    shop.deploy(safety);
    shop.disconnectStandby();
    shop.attempt("42/alice", ACCEPT);
    shop.failOver();
    shop.attempt("42/bob", ACCEPT);
    if (safety != PROVIDER_KEYED) {
      shop.store.operator().failovers().release(Shop.byContract(), Payment.AUDIT);
      shop.run();
    }
    Operation alice = shop.bank.first("42/alice").pay();
    Operation bob = shop.bank.first("42/bob").decline();

    for (Operation operation : aliceFirst ? List.of(alice, bob) : List.of(bob, alice)) {
      assertThat(shop.webhook(operation, match) == OutcomeStatus.NOT_FOUND)
          .isEqualTo(operation.order.equals(alice.order));
    }
    if (safety == PROVIDER_KEYED) { // a decline so soon after the failover does not end its loss
      shop.store.operator().failovers().release(Shop.byContract(), Payment.AUDIT);
    }
    shop.acknowledgeFailover();

    assertThat(shop.bank.charges("42/bob")).isZero();
    assertThat(shop.state("42/bob")).isEqualTo(FAILED);
    assertThat(shop.effect("42/bob")).isNotEqualTo(Effect.YES);
    assertThat(shop.conflicts("42/bob")).isEmpty();
  }

  @Tag("slow")
  @ParameterizedTest
  @EnumSource(names = {"WEBHOOK", "SETTLEMENT"})
  void twoChargesBeforeTheJob_stopItUntilAPersonResolvesIt(Shop.Channel channel)
      throws SQLException {
    shop.deploy(RECONCILE_BEFORE_RETRY);
    shop.reconciles = true;
    shop.attempt("earlier"); // a settlement report needs a known contract
    UUID providerKey = shop.futureProviderKey(ORDER);
    shop.report(shop.bank.create(ORDER, providerKey, Bank.Status.PAID), channel);
    shop.report(shop.bank.create(ORDER, providerKey, Bank.Status.PAID), channel);

    shop.enqueue(ORDER);
    shop.settle();
    assertThat(shop.effect(ORDER)).isEqualTo(Effect.UNKNOWN);
    assertThat(shop.view(ORDER).needsAttention()).isTrue();
    assertThat(shop.conflicts(ORDER)).containsExactly(WorkConflict.Kind.DUPLICATE_EFFECT);

    shop.resolve(shop.byId(ORDER), Shop.evidence(shop.bank.first(ORDER)));
    shop.settle();
    assertThat(shop.bank.requests(ORDER)).isZero();
    assertThat(shop.callbacks(ORDER)).containsExactly(new Notification(SUCCEEDED, Effect.YES));
    assertThat(shop.conflicts(ORDER)).containsExactly(WorkConflict.Kind.DUPLICATE_EFFECT);
  }

  private Operation foreign(Bank.Status status) {
    return shop.bank.create(ORDER + "/another-application", UUID.randomUUID(), status);
  }

  private void assertStoppedByAnUnexpectedEffect() {
    assertThat(shop.bank.requests(ORDER)).isZero();
    assertThat(shop.view(ORDER).suspendReason()).contains(SuspendReason.MANUAL_RESOLUTION);
    assertThat(shop.effect(ORDER)).isEqualTo(Effect.UNKNOWN);
    assertThat(shop.conflicts(ORDER)).containsExactly(WorkConflict.Kind.UNEXPECTED_EFFECT);
    assertThat(shop.callbacks(ORDER)).isEmpty();
  }
}
