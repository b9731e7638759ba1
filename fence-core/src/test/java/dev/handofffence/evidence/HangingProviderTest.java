package dev.handofffence.evidence;

import static dev.handofffence.ProviderSafety.MANUAL_RESOLUTION;
import static dev.handofffence.evidence.Bank.Reply.TIME_OUT;
import static dev.handofffence.evidence.Shop.ORDER;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** Tests an outage in which requests outlast their leases, as a blocking socket read can. */
class HangingProviderTest {

  @AutoClose private final Shop shop = new Shop();

  @Test
  void failuresAfterTheLease_openTheDefaultCircuit() {
    shop.deploy(MANUAL_RESOLUTION);
    for (int i = 0; i < 5; i++) {
      shop.enqueue("hanging-" + i);
      var resume = shop.freezeInSend("hanging-" + i);
      shop.runLater();
      resume.accept(TIME_OUT);
    }

    shop.attempt(ORDER, TIME_OUT);

    assertThat(shop.bank.requests(ORDER)).isZero();
  }
}
