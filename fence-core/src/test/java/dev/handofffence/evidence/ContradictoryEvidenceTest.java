package dev.handofffence.evidence;

import static dev.handofffence.evidence.Shop.ORDER;
import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.Effect;
import dev.handofffence.Evidence;
import dev.handofffence.ProviderSafety;
import dev.handofffence.WorkState;
import dev.handofffence.evidence.Bank.Operation;
import dev.handofffence.evidence.Bank.Reply;
import dev.handofffence.evidence.Shop.Match;
import dev.handofffence.fixture.Declarations;
import dev.handofffence.operator.WorkConflict;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests an operation that is reported both as applied and as rejected. */
class ContradictoryEvidenceTest {

  @AutoClose private final Shop shop = new Shop();

  /**
   * In a sequence, A is a webhook that reports a success, R is one that reports a rejection, and X
   * is the exit of the attempt.
   */
  @ParameterizedTest
  @CsvSource({
    "PROVIDER_KEYED, PAY, RX XR ARX RAX AXR RXA XAR XRA",
    "PROVIDER_KEYED, DECLINE, AX XA ARX RAX AXR RXA XAR XRA",
    "PROVIDER_KEYED, ACCEPT, ARX RAX AXR RXA XAR XRA",
    "PROVIDER_KEYED, PAY_THEN_TIME_OUT, ARX RAX AXR RXA XAR XRA",
    "RECONCILE_BEFORE_RETRY, PAY, RX XR ARX RAX AXR RXA XAR XRA",
    "RECONCILE_BEFORE_RETRY, DECLINE, AX XA ARX RAX AXR RXA XAR XRA",
    "RECONCILE_BEFORE_RETRY, ACCEPT, ARX RAX AXR RXA XAR XRA",
    "RECONCILE_BEFORE_RETRY, PAY_THEN_TIME_OUT, ARX RAX AXR RXA XAR XRA",
    "IDEMPOTENT, PAY, RX XR",
    "MANUAL_RESOLUTION, PAY, RX XR"
  })
  @Tag("slow")
  void contradiction_makesTheEffectUnknownInAnyOrder(
      ProviderSafety safety, Reply reply, String sequences) {
    shop.deploy(Declarations.withLenientBreaker(Shop.contract(safety)));
    List<String> orders = List.of(sequences.split(" ", -1));
    for (String order : orders) {
      int exit = order.indexOf('X');
      shop.bank.beforeResponse = operation -> deliver(operation, order.substring(0, exit));
      shop.attempt(order, reply);
      deliver(shop.bank.first(order), order.substring(exit + 1));
    }
    shop.runLater();

    assertThat(orders)
        .allSatisfy(order -> {
          assertThat(shop.bank.requests(order)).isOne();
          assertThat(shop.effect(order)).isEqualTo(Effect.UNKNOWN);
          assertThat(shop.conflicts(order)).containsExactly(WorkConflict.Kind.REJECTED_EFFECT);
          assertThat(shop.details(order).reference()).contains(shop.bank.first(order).reference);
        });
  }

  @ParameterizedTest
  @CsvSource({
    "PAY, SUCCEEDED, YES",
    "PAY, SUCCEEDED, NO",
    "DECLINE, FAILED, YES",
    "DECLINE, FAILED, NO"
  })
  void resolutionOfAFinishedJob_changesOnlyItsEffect(Reply reply, WorkState state, Effect truth) {
    shop.attempt(ORDER, reply);
    Operation operation = shop.bank.first(ORDER);
    deliver(operation, "AR");
    Evidence<String> evidence =
        Shop.evidence(truth == Effect.YES ? operation.pay() : operation.decline());

    assertThat(shop.resolve(shop.byId(ORDER), evidence).changed()).isOne();
    shop.runLater();

    assertThat(shop.bank.requests(ORDER)).isOne();
    assertThat(shop.state(ORDER)).isEqualTo(state);
    assertThat(shop.effect(ORDER)).isEqualTo(truth);
  }

  private void deliver(Operation operation, String webhooks) {
    for (int i = 0; i < webhooks.length(); i++) {
      shop.webhook(
          operation,
          Match.BY_PROVIDER_KEY,
          webhooks.charAt(i) == 'A' ? Bank.Status.PAID : Bank.Status.DECLINED);
    }
  }
}
