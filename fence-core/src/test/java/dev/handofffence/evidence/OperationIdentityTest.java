package dev.handofffence.evidence;

import static dev.handofffence.ProviderSafety.RECONCILE_BEFORE_RETRY;
import static dev.handofffence.WorkState.SUCCEEDED;
import static dev.handofffence.evidence.Bank.Reply.DECLINE;
import static dev.handofffence.evidence.Bank.Reply.PAY;
import static dev.handofffence.evidence.Bank.Reply.PAY_THEN_TIME_OUT;
import static dev.handofffence.evidence.Bank.Reply.TIME_OUT;
import static dev.handofffence.evidence.Shop.ORDER;
import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.Effect;
import dev.handofffence.Evidence;
import dev.handofffence.OutcomeStatus;
import dev.handofffence.ProviderSafety;
import dev.handofffence.evidence.Bank.Operation;
import dev.handofffence.evidence.Bank.Reply;
import dev.handofffence.evidence.Shop.Match;
import dev.handofffence.operator.WorkConflict;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests that evidence about one operation is never mistaken for evidence about another. */
@Tag("slow")
class OperationIdentityTest {

  @AutoClose private final Shop shop = new Shop();

  /** Who reports the job's success. */
  enum Source {
    THEN_SUBMIT,
    THEN_SEND,
    WEBHOOK,
    RECONCILER,
    OPERATOR
  }

  /** The first request is delayed in transit, and is applied after a lookup has found nothing. */
  @ParameterizedTest
  @EnumSource
  void webhookForASecondCharge_isAConflict(Source source) {
    shop.deploy(RECONCILE_BEFORE_RETRY);
    shop.attempt(ORDER, TIME_OUT);
    shop.resolve(shop.byId(ORDER), Evidence.ruledOut());
    Operation paid = succeed(source);
    Operation delayed = shop.bank.create(ORDER, paid.providerKey, Bank.Status.PAID);

    assertThat(shop.webhook(delayed)).isEqualTo(OutcomeStatus.CONFLICT);
    assertThat(shop.webhook(paid)).isEqualTo(OutcomeStatus.DUPLICATE);
    shop.webhook(delayed);

    assertThat(shop.bank.charges(ORDER)).isEqualTo(2);
    assertThat(shop.conflicts(ORDER)).containsExactly(WorkConflict.Kind.DUPLICATE_EFFECT);
    assertThat(shop.effect(ORDER)).isEqualTo(Effect.YES);
  }

  @ParameterizedTest
  @EnumSource
  void webhookForTheSameCharge_isADuplicate(Source source) {
    shop.deploy(RECONCILE_BEFORE_RETRY);
    shop.enqueue(ORDER);
    Operation paid = succeed(source);

    assertThat(shop.webhook(paid, Match.BY_REFERENCE)).isEqualTo(OutcomeStatus.DUPLICATE);
    assertThat(shop.webhook(paid, Match.BY_PROVIDER_KEY)).isEqualTo(OutcomeStatus.DUPLICATE);
    assertThat(shop.conflicts(ORDER)).isEmpty();
    assertThat(shop.details(ORDER).reference()).contains(paid.reference);
  }

  @ParameterizedTest
  @CsvSource({
    "RECONCILE_BEFORE_RETRY, THEN_SUBMIT, BY_PROVIDER_KEY",
    "RECONCILE_BEFORE_RETRY, THEN_SEND, BY_REFERENCE",
    "RECONCILE_BEFORE_RETRY, WEBHOOK, BY_PROVIDER_KEY",
    "RECONCILE_BEFORE_RETRY, RECONCILER, BY_PROVIDER_KEY",
    "MANUAL_RESOLUTION, OPERATOR, BY_REFERENCE",
    "PROVIDER_KEYED, THEN_SEND, BY_PROVIDER_KEY"
  })
  void lateWebhookForAnEarlierDecline_isNotAConflict(
      ProviderSafety safety, Source source, Match match) {
    shop.deploy(safety);
    shop.attempt(ORDER, DECLINE);
    shop.advance(Duration.ofHours(25));
    shop.retry(shop.byId(ORDER).includingRejected());
    succeed(source);

    OutcomeStatus status = shop.webhook(shop.bank.first(ORDER), match);

    assertThat(shop.bank.charges(ORDER)).isOne();
    assertThat(shop.conflicts(ORDER)).isEmpty();
    assertThat(shop.effect(ORDER)).isEqualTo(Effect.YES);
    assertThat(status).isEqualTo(OutcomeStatus.DUPLICATE);
  }

  @ParameterizedTest
  @CsvSource({
    "PROVIDER_KEYED, ACCEPT",
    "PROVIDER_KEYED, PAY_THEN_TIME_OUT",
    "MANUAL_RESOLUTION, ACCEPT",
    "MANUAL_RESOLUTION, PAY_THEN_TIME_OUT"
  })
  void lateWebhookForAnEarlierDecline_doesNotFailTheNextAttempt(ProviderSafety safety, Reply next) {
    shop.deploy(safety);
    shop.attempt(ORDER, DECLINE, next);
    shop.advance(Duration.ofHours(25));
    shop.retry(shop.byId(ORDER).includingRejected());
    shop.run();

    shop.webhook(shop.bank.first(ORDER));

    assertThat(shop.bank.operations(ORDER)).hasSize(2);
    assertThat(shop.effect(ORDER)).isEqualTo(Effect.UNKNOWN);
    assertThat(shop.state(ORDER).isTerminal()).isFalse();
  }

  /** Runs the ready job, and returns the operation that paid its order. */
  private Operation succeed(Source source) {
    shop.derivesReference = source == Source.THEN_SEND;
    shop.bank.reply(
        ORDER,
        source == Source.THEN_SEND || source == Source.THEN_SUBMIT ? PAY : PAY_THEN_TIME_OUT);
    shop.runLater();
    List<Operation> operations = shop.bank.operations(ORDER);
    Operation paid = operations.get(operations.size() - 1);
    switch (source) {
      case WEBHOOK -> shop.webhook(paid);
      case OPERATOR -> shop.resolve(shop.byId(ORDER), Shop.evidence(paid));
      case RECONCILER -> {
        shop.reconciles = true;
        shop.runLater();
      }
      case THEN_SEND, THEN_SUBMIT -> {}
    }
    assertThat(shop.state(ORDER)).isEqualTo(SUCCEEDED);
    return paid;
  }
}
