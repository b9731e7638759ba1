package dev.handofffence.test;

import dev.handofffence.WorkQueue;
import dev.handofffence.test.ChargeCard.Charge;
import java.util.UUID;
import org.jooq.DSLContext;

/** Creates an order and enqueues its payment in one transaction. */
record Orders(DSLContext db, WorkQueue queue) {

  UUID create(int customer, long cents) {
    UUID id = UUID.randomUUID();
    db.transaction(tx -> {
      queue
          .in(tx)
          .enqueue(ChargeCard.CONTRACT.request("order-" + id, new Charge(id, customer, cents)));
      tx.dsl().execute("insert into orders values (?)", id);
    });
    return id;
  }
}
