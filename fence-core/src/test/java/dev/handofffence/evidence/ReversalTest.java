package dev.handofffence.evidence;

import static dev.handofffence.ProviderSafety.RECONCILE_BEFORE_RETRY;
import static dev.handofffence.evidence.Bank.Reply.DECLINE;
import static dev.handofffence.evidence.Bank.Reply.PAY_THEN_TIME_OUT;
import static dev.handofffence.evidence.Bank.Reply.TIME_OUT;
import static dev.handofffence.evidence.Shop.ORDER;
import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.Effect;
import dev.handofffence.ProviderSafety;
import dev.handofffence.evidence.Bank.Operation;
import dev.handofffence.evidence.Shop.Channel;
import dev.handofffence.operator.CommandResult;
import dev.handofffence.operator.WorkConflict;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that a reversed payment does not stay paid, whatever else has happened to its job. */
class ReversalTest {

  @AutoClose private final Shop shop = new Shop();

  /** How the job came to succeed. */
  enum History {
    FIRST_ATTEMPT,
    AFTER_A_TIMEOUT,
    AFTER_A_DECLINE,
    AFTER_A_FAILOVER,
    FOUND_BY_A_LOOKUP,
    REPEATED_BY_A_WEBHOOK
  }

  @ParameterizedTest
  @CsvSource({
    "RECONCILE_BEFORE_RETRY, FIRST_ATTEMPT, WEBHOOK",
    "RECONCILE_BEFORE_RETRY, AFTER_A_TIMEOUT, WEBHOOK",
    "RECONCILE_BEFORE_RETRY, AFTER_A_TIMEOUT, SETTLEMENT",
    "RECONCILE_BEFORE_RETRY, AFTER_A_FAILOVER, WEBHOOK",
    "RECONCILE_BEFORE_RETRY, FOUND_BY_A_LOOKUP, SETTLEMENT",
    "RECONCILE_BEFORE_RETRY, REPEATED_BY_A_WEBHOOK, WEBHOOK",
    "PROVIDER_KEYED, AFTER_A_TIMEOUT, WEBHOOK",
    "PROVIDER_KEYED, AFTER_A_FAILOVER, SETTLEMENT",
    "IDEMPOTENT, AFTER_A_TIMEOUT, WEBHOOK",
    "MANUAL_RESOLUTION, AFTER_A_DECLINE, WEBHOOK",
    "MANUAL_RESOLUTION, REPEATED_BY_A_WEBHOOK, SETTLEMENT"
  })
  void reversal_disputesASuccessWithoutAReference(
      ProviderSafety safety, History history, Channel channel) {
    Operation paid = succeed(safety, history);

    shop.report(paid.decline(), channel);
    shop.run();

    assertThat(shop.bank.charges(ORDER)).isZero();
    assertThat(shop.effect(ORDER)).isEqualTo(Effect.UNKNOWN);
    assertThat(shop.conflicts(ORDER)).containsExactly(WorkConflict.Kind.REJECTED_EFFECT);
    assertThat(shop.callbacks(ORDER)).last().extracting("effect").isEqualTo(Effect.UNKNOWN);
  }

  @Test
  void successWebhookThatArrivesAfterTheReversal_doesNotRestoreTheEffect() {
    Operation paid = succeed(RECONCILE_BEFORE_RETRY, History.AFTER_A_TIMEOUT);

    shop.webhook(paid.decline());
    shop.webhook(paid, Shop.Match.BY_PROVIDER_KEY, Bank.Status.PAID);

    assertThat(shop.effect(ORDER)).isEqualTo(Effect.UNKNOWN);
  }

  @Test
  void declineThatAnAttemptNamed_disputesNothing() {
    succeed(RECONCILE_BEFORE_RETRY, History.AFTER_A_DECLINE);

    for (Channel channel : Channel.values()) {
      shop.report(shop.bank.first(ORDER), channel);
    }

    assertThat(shop.bank.charges(ORDER)).isOne();
    assertThat(shop.effect(ORDER)).isEqualTo(Effect.YES);
    assertThat(shop.conflicts(ORDER)).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void operator_correctsASuccessThatNothingDisputes(boolean named) {
    shop.namesSuccesses = named;
    shop.attempt(ORDER);
    Operation reversed = shop.bank.first(ORDER).decline();

    CommandResult result = shop.correct(shop.byId(ORDER), Shop.evidence(reversed));
    shop.run();

    assertThat(result.changed()).isOne();
    assertThat(shop.effect(ORDER)).isEqualTo(Effect.NO);
    assertThat(shop.callbacks(ORDER)).extracting("effect").containsExactly(Effect.YES, Effect.NO);
  }

  @Test
  void operator_correctsAFailure() {
    shop.attempt(ORDER, DECLINE);
    Operation paid = shop.bank.first(ORDER).pay();

    CommandResult result = shop.correct(shop.byId(ORDER), Shop.evidence(paid));
    shop.run();

    assertThat(result.changed()).isOne();
    assertThat(shop.effect(ORDER)).isEqualTo(Effect.YES);
    assertThat(shop.callbacks(ORDER)).extracting("effect").containsExactly(Effect.NO, Effect.YES);
  }

  /** Lets the job succeed without naming its operation, and returns that operation. */
  private Operation succeed(ProviderSafety safety, History history) {
    shop.deploy(safety);
    shop.namesSuccesses = false;
    shop.reconciles = true;
    switch (history) {
      case FIRST_ATTEMPT -> shop.attempt(ORDER);
      case AFTER_A_TIMEOUT -> shop.attempt(ORDER, TIME_OUT);
      case AFTER_A_DECLINE -> {
        shop.attempt(ORDER, DECLINE);
        shop.retry(shop.byId(ORDER).includingRejected());
      }
      case AFTER_A_FAILOVER -> {
        shop.enqueue(ORDER);
        shop.disconnectStandby();
        shop.failOver();
      }
      case FOUND_BY_A_LOOKUP -> shop.attempt(ORDER, PAY_THEN_TIME_OUT);
      case REPEATED_BY_A_WEBHOOK -> {
        shop.attempt(ORDER);
        shop.webhook(shop.bank.first(ORDER));
      }
    }
    shop.settle();
    assertThat(shop.bank.charges(ORDER)).isOne();
    assertThat(shop.effect(ORDER)).isEqualTo(Effect.YES);
    List<Operation> operations = shop.bank.operations(ORDER);
    return operations.get(operations.size() - 1);
  }
}
