package dev.handofffence.cli;

import static dev.handofffence.cli.Shop.CARD;
import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.cli.Shop.Order;
import dev.handofffence.testing.PostgresCluster;
import java.time.Duration;
import java.util.UUID;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Places new orders after a restore has lost paid ones. All orders have the same payload, so only
 * their keys tell them apart. Each tenant builds its keys in another way.
 */
@Tag("nightly")
class NewOrdersDrillTest {

  private static final int ORDERS = 5;

  @AutoClose private final Drill drill = new Drill();

  @Test
  void newOrder_isCharged_unlessItGetsALostOrdersKey() {
    drill.sql("CREATE SEQUENCE advanced; CREATE SEQUENCE forgotten");
    drill.startShop();
    PostgresCluster backup = drill.startStandby();
    backup.stop();
    placeOrders();

    restore(backup);
    if (drill.fence("epoch rotate --reason restored").err().contains("sequences, advance them")) {
      drill.sql("SELECT setval('advanced', 1000)");
    }
    drill.fence("flow resume --all --reason recovered");
    drill.startShop();
    placeOrders();

    assertThat(charges("uuid")).isEqualTo(2 * ORDERS);
    assertThat(charges("advanced")).isEqualTo(2 * ORDERS);
    // docs/guarantees.md lists this limitation.
    assertThat(charges("forgotten")).isEqualTo(ORDERS);
    assertThat(drill.count("orders WHERE paid = 'YES'")).isEqualTo(3 * ORDERS);
  }

  private void placeOrders() {
    for (int i = 0; i < ORDERS; i++) {
      place("uuid", UUID.randomUUID().toString());
      place("advanced", nextValue("advanced"));
      place("forgotten", nextValue("forgotten"));
    }
    drill.awaitIdle();
  }

  private void place(String tenant, String id) {
    drill.shop().place(Order.of(tenant, CARD, id), "10 EUR", Duration.ZERO);
  }

  private String nextValue(String sequence) {
    return String.valueOf(drill.count("generate_series(1, nextval('" + sequence + "'))"));
  }

  private void restore(PostgresCluster backup) {
    drill.stopShop();
    drill.original.stop();
    backup.start();
    backup.promote();
    drill.connectTo(backup);
    drill.pass(Duration.ofMinutes(10));
  }

  private long charges(String tenant) {
    return drill.bank.payments().stream()
        .filter(payment -> payment.order().scope().equals(tenant))
        .count();
  }
}
