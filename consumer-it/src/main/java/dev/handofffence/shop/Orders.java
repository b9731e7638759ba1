package dev.handofffence.shop;

import static dev.handofffence.shop.db.Tables.ORDERS;

import dev.handofffence.WorkQueue;
import java.util.UUID;
import org.jooq.DSLContext;

/** Creates an order and enqueues its payment in one transaction. */
record Orders(DSLContext db, WorkQueue queue) {

  UUID create(int customer, long cents) {
    Charge charge = new Charge(UUID.randomUUID(), customer, cents);
    db.transaction(tx -> {
      queue.in(tx).enqueue(ChargeCard.CONTRACT.request("order-" + charge.orderId(), charge));
      tx.dsl()
          .insertInto(ORDERS, ORDERS.ID, ORDERS.CUSTOMER_ID, ORDERS.AMOUNT_CENTS)
          .values(charge.orderId(), customer, cents)
          .execute();
    });
    return charge.orderId();
  }
}
