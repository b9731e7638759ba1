package dev.handofffence.shop;

import static dev.handofffence.shop.ShopDatabase.CUSTOMER_1;
import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.shop.WorkerProcess.Point;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests that another worker takes over the job of a worker process that was killed or frozen. */
@Tag("nightly")
@Timeout(300)
class LostWorkerTest {

  private final ShopDatabase shop = new ShopDatabase();
  private final Bank bank = new Bank(shop.db);

  @AfterEach
  void close() {
    shop.close();
  }

  @ParameterizedTest
  @EnumSource
  void killedWorker_chargesAndCompletesOnce(Point point) throws Exception {
    UUID order = shop.orders.create(CUSTOMER_1, 1999);
    try (WorkerProcess worker = WorkerProcess.startAndPauseAt(point, shop.name())) {
      worker.kill();
    }
    assertThat(shop.completions(order)).isEmpty();

    shop.takeOver(order, bank);

    assertThat(bank.charges()).isOne();
    assertThat(shop.completions(order)).containsExactly("YES");
  }

  /**
   * The provider must receive only one call. This shows that the fence, rather than the idempotency
   * key, keeps the resumed worker from charging again.
   */
  @Test
  void workerFrozenBeforeTheHandoff_doesNotChargeAgain() throws Exception {
    UUID order = shop.orders.create(CUSTOMER_1, 1999);
    try (WorkerProcess worker = WorkerProcess.startAndPauseAt(Point.CLAIMED, shop.name())) {
      worker.freeze();
      shop.takeOver(order, bank);
      assertThat(bank.calls()).isOne();

      worker.resume();
    }

    assertThat(bank.calls()).isOne();
    assertThat(shop.completions(order)).containsExactly("YES");
  }
}
