package dev.handofffence.shop;

import static dev.handofffence.shop.ShopDatabase.CUSTOMER_1;
import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.WorkQueue;
import dev.handofffence.worker.Worker;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;
import org.junit.jupiter.api.Test;

/** Runs a worker with eight slots on a pool of ten connections. */
class SmallPoolTest {

  private static final int ORDERS = 40;

  @Test
  void executors_neverHoldTwoConnections() throws InterruptedException {
    try (ShopDatabase shop = new ShopDatabase();
        ObservedPool pool = new ObservedPool(shop.dataSource, 10)) {
      CountDownLatch charged = new CountDownLatch(ORDERS);
      AtomicInteger connectionsHeldDuringCharge = new AtomicInteger();
      PaymentProvider provider =
          (key, charge) -> {
            connectionsHeldDuringCharge.addAndGet(pool.heldByCurrentThread());
            charged.countDown();
            return "ch_" + key;
          };

      Worker.Builder builder =
          Worker.builder(WorkQueue.of(DSL.using(pool, SQLDialect.POSTGRES)))
              .register(
                  new PausingExecutor(new ChargeCard(provider), pool::watchThisThread, () -> {})
                      .definition())
              .concurrency(8);
      try (Worker worker = builder.start()) {
        for (int order = 0; order < ORDERS; order++) {
          shop.orders.create(CUSTOMER_1, 1999);
        }
        assertThat(charged.await(5, TimeUnit.MINUTES)).as("%s", worker.health()).isTrue();
      }

      assertThat(connectionsHeldDuringCharge).hasValue(0);
      assertThat(pool.nestedAcquisition()).isFalse();
    }
  }
}
