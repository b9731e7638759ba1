package dev.handofffence.quickstart;

import dev.handofffence.Effect;
import dev.handofffence.WorkQueue;
import dev.handofffence.WorkRequest;
import dev.handofffence.quickstart.ChargeCard.Charge;
import org.jooq.DSLContext;

/** The application, which has one table of orders. Plain SQL spares the demo a generator run. */
record Shop(DSLContext db, WorkQueue queue) {

  void createTable() {
    db.execute(
        """
        CREATE TABLE orders (
          id text PRIMARY KEY,
          authorized boolean NOT NULL DEFAULT true,
          status text NOT NULL DEFAULT 'unpaid'
        )
        """);
  }

  /** Commits an order together with its job. */
  void placeOrder(WorkRequest<Charge, String> payment) {
    db.transaction(tx -> {
      queue.in(tx).enqueue(payment);
      tx.dsl().execute("INSERT INTO orders (id) VALUES (?)", payment.key());
    });
  }

  /** Records that the customer no longer wants to be charged. */
  void revokeAuthorization(String order) {
    db.execute("UPDATE orders SET authorized = false WHERE id = ?", order);
  }

  String status(String order) {
    return db.fetchSingle("SELECT status FROM orders WHERE id = ?", order).get(0, String.class);
  }

  /** Locks the order, so that a revocation cannot commit between this check and the handoff. */
  static boolean mayCharge(DSLContext tx, String order) {
    return tx.fetch("SELECT 1 FROM orders WHERE id = ? AND authorized FOR NO KEY UPDATE", order)
        .isNotEmpty();
  }

  static void recordPayment(DSLContext tx, String order, Effect effect) {
    String status =
        switch (effect) {
          case YES -> "paid";
          case NO -> "unpaid";
          case UNKNOWN -> "unknown";
        };
    tx.execute("UPDATE orders SET status = ? WHERE id = ?", status, order);
  }
}
