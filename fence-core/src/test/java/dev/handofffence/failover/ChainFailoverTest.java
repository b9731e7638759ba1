package dev.handofffence.failover;

import static dev.handofffence.ProviderSafety.MANUAL_RESOLUTION;
import static dev.handofffence.ProviderSafety.PROVIDER_KEYED;
import static dev.handofffence.ReplaceResult.Status.MAY_HAVE_EFFECT;
import static dev.handofffence.ReplaceResult.Status.REPLACED;
import static dev.handofffence.chain.Checkout.WHY;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.fail;

import dev.handofffence.Effect;
import dev.handofffence.FenceException;
import dev.handofffence.ProviderSafety;
import dev.handofffence.chain.Checkout;
import dev.handofffence.fixture.DurableDatabase;
import dev.handofffence.operator.Settlement;
import dev.handofffence.operator.SettlementAdmin;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Promotes a standby that has lost a different part of each tenant's chain. */
@Tag("slow")
class ChainFailoverTest extends ReplicatedStore {
  private static final String CALLBACKS_DUE = "UPDATE durable.completion_event SET due_at = now()";

  private final SettlementAdmin settlements = merchant.operator.settlements();

  @Test
  void everyOrder_isPaidOnce() {
    Checkout nothingLost = declined("nothing", PROVIDER_KEYED);
    Checkout paymentLost = declined("payment", PROVIDER_KEYED);
    Checkout replacementLost = declined("replacement", PROVIDER_KEYED);
    Checkout otherPayload = declined("payload", MANUAL_RESOLUTION);
    Checkout otherContract = declined("contract", MANUAL_RESOLUTION);
    nothingLost.replace(1, nothingLost.card);
    paymentLost.replace(1, paymentLost.card);
    Checkout callbackLost = order("callback", MANUAL_RESOLUTION);
    callbackLost.inCallback = _ -> fail("The callback is still to run");
    callbackLost.start();
    callbackLost.inCallback = _ -> {};
    List<Checkout> lost = List.of(replacementLost, otherPayload, otherContract);
    cutReplication();
    paymentLost.later();
    sql(primary, CALLBACKS_DUE);
    callbackLost.run();
    assertThat(callbackLost.jobs()).hasSize(2);
    for (Checkout order : lost) {
      order.replace(1, order.card);
      order.later();
    }
    String lostKey = replacementLost.job(2).key();
    primary.stop();
    standby.promote();

    sql(standby, CALLBACKS_DUE);
    for (Checkout order : List.of(nothingLost, paymentLost, callbackLost)) {
      order.later();
      release(order);
      sql(standby, CALLBACKS_DUE);
      order.run();
    }
    for (Checkout order : lost) {
      assertThat(order.replace(1, order.card)).isEqualTo(MAY_HAVE_EFFECT);
      assertThatThrownBy(() -> release(order)).isInstanceOf(FenceException.class);
      settlements.foreignOperations().forEach(each -> settlements.acknowledge(each, WHY));
      release(order);
    }
    assertThatThrownBy(() ->
            replacementLost.queue.enqueueAndCommit(replacementLost.card.request(lostKey, "10 EUR")))
        .hasMessageContaining("replace the job before it");
    otherPayload.payload = "10 EUR, with another card";
    assertThat(otherContract.replace(1, otherContract.debit)).isEqualTo(MAY_HAVE_EFFECT);
    lost.forEach(order -> assertThat(order.replace(1, order.card)).isEqualTo(REPLACED));

    for (Checkout order :
        List.of(
            nothingLost, paymentLost, callbackLost, replacementLost, otherPayload, otherContract)) {
      order.later();
      release(order);
      order.later();
      assertThat(order.books).as(order.card.name()).containsExactly(2);
      assertThat(order.jobs())
          .as(order.card.name())
          .map(job -> job.effect())
          .containsExactly(Effect.NO, Effect.YES);
    }
  }

  private Checkout order(String tenant, ProviderSafety safety) {
    return new Checkout(
        tenant, safety, merchant.queue, dataSource(DurableDatabase.DISPATCHER), merchant.operator);
  }

  private Checkout declined(String tenant, ProviderSafety safety) {
    Checkout order = order(tenant, safety);
    order.replacesInCallback = false;
    order.start();
    return order;
  }

  private void release(Checkout order) {
    Instant now = Instant.now();
    Settlement period =
        Settlement.of(order.card.name(), now.minus(Duration.ofDays(1)), now.plusSeconds(30));
    settlements.release(
        settlements.applyReport(period, order.statement.values().stream(), WHY), WHY);
  }
}
