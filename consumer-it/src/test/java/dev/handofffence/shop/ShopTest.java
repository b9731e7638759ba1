package dev.handofffence.shop;

import static dev.handofffence.shop.ShopDatabase.CUSTOMER_1;
import static dev.handofffence.shop.ShopDatabase.CUSTOMER_2;
import static dev.handofffence.shop.db.Tables.ORDERS;
import static dev.handofffence.store.DurableSql.WORK_STATUS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import dev.handofffence.WorkState;
import dev.handofffence.store.DurableSql;
import dev.handofffence.worker.Worker;
import java.io.IOException;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jooq.exception.IntegrityConstraintViolationException;
import org.jooq.impl.DSL;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests the example shop from the creation of an order to its completion callback. */
class ShopTest {

  private final ShopDatabase shop = new ShopDatabase();
  private final Bank bank = new Bank(shop.db);

  @AfterEach
  void close() {
    shop.close();
  }

  /**
   * The shop normally runs as a named module. One release check also builds it without a module
   * descriptor, and sets {@code fence.modular} to false.
   */
  @Test
  void shop_isAModuleUnlessOnTheClassPath() {
    boolean modular = !"false".equals(System.getProperty("fence.modular"));

    assertThat(getClass().getModule().getName())
        .isEqualTo(modular ? "dev.handofffence.shop" : null);
  }

  @Test
  void order_isChargedAndUpdated() {
    UUID order = shop.orders.create(CUSTOMER_1, 1999);

    shop.runOnce(bank);

    assertThat(shop.completions(order)).containsExactly("YES");
    assertThat(shop.reference(order)).startsWith("ch_");
    assertThat(bank.calls()).isOne();
  }

  @Test
  @Timeout(300)
  void worker_runsUntilItIsClosed() throws InterruptedException {
    CountDownLatch charged = new CountDownLatch(3);
    PaymentProvider provider =
        (key, charge) -> {
          String reference = bank.charge(key, charge);
          charged.countDown();
          return reference;
        };

    try (Worker worker = Shop.start(shop.db, provider)) {
      List.of(1, 2, 3).forEach(cents -> shop.orders.create(CUSTOMER_1, cents));
      assertThat(charged.await(5, TimeUnit.MINUTES)).isTrue();
      while (!worker.health().isHealthy()) {
        Thread.sleep(100); // poll interval
      }
    }

    assertThat(bank.charges()).isEqualTo(3);
  }

  @Test
  void unauthorizedCustomer_isNotCharged() {
    UUID order = shop.orders.create(CUSTOMER_2, 1999);

    shop.runOnce(bank);

    assertThat(shop.completions(order)).containsExactly("NO");
    assertThat(bank.calls()).isZero();
  }

  @Test
  void canceledOrder_isNotCharged() {
    UUID order = shop.orders.create(CUSTOMER_1, 1999);
    shop.db.update(ORDERS).set(ORDERS.IS_CANCELED, true).execute();

    shop.runOnce(bank);

    assertThat(bank.calls()).isZero();
    assertThat(shop.payment(order)).isEqualTo("NO");
  }

  @Test
  void missingOrder_isChargedOnlyOnceItAppears() {
    UUID order = shop.orders.create(CUSTOMER_1, 1999);
    shop.db.deleteFrom(ORDERS).execute();

    shop.runOnce(bank);
    assertThat(bank.calls()).isZero();

    shop.db.execute("INSERT INTO orders VALUES (?, ?, 1999)", order, CUSTOMER_1);
    shop.takeOver(order, bank);
    assertThat(bank.calls()).isOne();
  }

  @Test
  void declinedCard_failsTheJob() {
    UUID order = shop.orders.create(CUSTOMER_1, 1999);

    shop.runOnce((key, charge) -> {
      throw new CardDeclined();
    });

    assertThat(shop.completions(order)).containsExactly("NO");
    assertThat(shop.queue.find(ChargeCard.CONTRACT, "order-" + order).orElseThrow().code())
        .contains("card_declined");
  }

  @Test
  void lostResponse_isRetriedWithTheSameKey() {
    UUID order = shop.orders.create(CUSTOMER_1, 1999);
    shop.runOnce((key, charge) -> {
      bank.charge(key, charge);
      throw new IOException("the response was lost");
    });
    assertThat(shop.completions(order)).isEmpty();

    shop.takeOver(order, bank);

    assertThat(bank.calls()).isEqualTo(2);
    assertThat(bank.charges()).isOne();
    assertThat(shop.completions(order)).containsExactly("YES");
  }

  @Test
  void orderThatRollsBack_leavesNoPayment() {
    int unknownCustomer = 3;
    assertThatThrownBy(() -> shop.orders.create(unknownCustomer, 1999))
        .isInstanceOf(IntegrityConstraintViolationException.class);

    shop.runOnce(bank);

    assertThat(bank.calls()).isZero();
  }

  /**
   * Uses the library's {@code work_status} view, whose jOOQ types are generated together with those
   * of the shop's tables. The limit and the subquery around the key make PostgreSQL look up each
   * job in an index, even under row-level security.
   */
  @Test
  void orders_canBeJoinedWithTheStateOfTheirPayments() {
    UUID paid = shop.orders.create(CUSTOMER_1, 1999);
    shop.runOnce(bank);
    UUID unpaid = shop.orders.create(CUSTOMER_1, 2999);

    var payment =
        DSL.select(WORK_STATUS.STATE)
            .from(WORK_STATUS)
            .where(WORK_STATUS.SCOPE.eq("default"))
            .and(WORK_STATUS.CONTRACT.eq("charge-card"))
            .and(WORK_STATUS.KEY.eq(DSL.select(DSL.concat(DSL.inline("order-"), ORDERS.ID))))
            .limit(DSL.inline(1))
            .asTable("payment");
    var payments =
        shop.db.transactionResult(tx -> {
          DurableSql.setScope(tx, "default");
          return tx.dsl()
              .select(ORDERS.ID, payment.field(WORK_STATUS.STATE))
              .from(ORDERS)
              .leftJoin(DSL.lateral(payment))
              .on(DSL.trueCondition())
              .fetch();
        });

    assertThat(payments)
        .extracting(row -> row.value1(), row -> row.value2())
        .containsExactlyInAnyOrder(
            tuple(paid, WorkState.SUCCEEDED), tuple(unpaid, WorkState.READY));
  }
}
