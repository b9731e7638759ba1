package dev.handofffence.evidence;

import static dev.handofffence.ProviderSafety.PROVIDER_KEYED;
import static dev.handofffence.ProviderSafety.RECONCILE_BEFORE_RETRY;
import static dev.handofffence.evidence.Bank.Reply.ACCEPT;
import static dev.handofffence.evidence.Bank.Reply.PAY;
import static dev.handofffence.evidence.Bank.Reply.PAY_THEN_TIME_OUT;
import static dev.handofffence.evidence.Shop.ORDER;
import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.Effect;
import dev.handofffence.evidence.Shop.Notification;
import java.nio.file.Path;
import java.util.Locale;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** Plays the histories with which section 5 of the protocol begins, and checks their tables. */
class ProtocolHistoriesTest {

  @AutoClose private final Shop shop = new Shop();
  private final StringBuilder table = new StringBuilder();

  @Test
  void lostResponse() {
    shop.deploy(PROVIDER_KEYED);

    shop.attempt(ORDER, PAY_THEN_TIME_OUT);
    row("The provider charges the card, but the call times out.", "Ambiguous");
    shop.runLater();
    row("The retry has the same key, and the provider returns the first charge.", "Applied");

    assertThat(shop.bank.requests(ORDER)).isEqualTo(2);
    assertThat(shop.bank.charges(ORDER)).isOne();
    assertThat(shop.callbacks(ORDER)).extracting(Notification::effect).containsExactly(Effect.YES);
  }

  @Test
  void returnedDebit() {
    shop.deploy(PROVIDER_KEYED);

    shop.attempt(ORDER, ACCEPT);
    row("The provider accepts the debit.", "Accepted");
    shop.webhook(shop.bank.first(ORDER).pay());
    shop.run();
    row("A webhook reports that it was paid.", "Applied");
    shop.reverse(shop.bank.first(ORDER).decline());
    shop.run();
    row("Another webhook reports that the customer's bank has returned it.", "Reversed");

    assertThat(shop.bank.requests(ORDER)).isOne();
    assertThat(shop.callbacks(ORDER))
        .extracting(Notification::effect)
        .containsExactly(Effect.YES, Effect.NO);
  }

  @Test
  void failover() {
    shop.deploy(RECONCILE_BEFORE_RETRY);

    shop.enqueue(ORDER, PAY);
    shop.disconnectStandby();
    shop.run();
    row("The provider charges the card, while the standby is behind.", "Applied");
    shop.failOver();
    shop.run();
    row("The standby is promoted. It has the job, but no record of the attempt.", "Lost");
    shop.reconciles = true;
    shop.settle();
    row("The reconciler finds the charge.", "Applied");

    assertThat(shop.bank.requests(ORDER)).isOne();
    assertThat(shop.callbacks(ORDER)).extracting(Notification::effect).containsExactly(Effect.YES);
  }

  @AfterEach
  void page_hasTheTable() {
    assertThat(Path.of("../docs/internals/protocol.md"))
        .content()
        .contains("--- |\n" + table + "\n");
  }

  private void row(String event, String fact) {
    String state = shop.state(ORDER).name().toLowerCase(Locale.ROOT);
    table.append("| %s | %s | `%s` | `%s` |\n".formatted(event, fact, shop.effect(ORDER), state));
  }
}
