package dev.handofffence.test;

import dev.handofffence.WorkQueue;
import dev.handofffence.test.ChargeCard.Charge;
import java.util.UUID;
import org.jooq.DSLContext;

/** The application's orders, each accepted together with its payment. */
record Orders(DSLContext db, WorkQueue queue) {

  UUID create(int customer, long cents) {
    UUID id = UUID.randomUUID();
    db.transaction(
        tx -> {
          queue
              .in(tx)
              .enqueue(ChargeCard.CONTRACT.request("order-" + id, new Charge(id, customer, cents)));
          tx.dsl().execute("insert into orders values (?)", id);
        });
    return id;
  }
}
