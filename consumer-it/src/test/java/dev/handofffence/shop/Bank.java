package dev.handofffence.shop;

import java.util.UUID;
import org.jooq.DSLContext;

/**
 * A fake payment provider that records every call in a table. Calls with the same idempotency key
 * count as one charge.
 */
record Bank(DSLContext db) implements PaymentProvider {

  Bank {
    db.execute("CREATE TABLE IF NOT EXISTS bank_call (key uuid, customer integer, cents bigint)");
  }

  @Override
  public String charge(UUID key, Charge charge) {
    db.execute("INSERT INTO bank_call VALUES (?, ?, ?)", key, charge.customerId(), charge.cents());
    return "ch_" + key;
  }

  int calls() {
    return count("count(*)");
  }

  int charges() {
    return count("count(DISTINCT key)");
  }

  private int count(String aggregate) {
    return db.fetchSingle("SELECT " + aggregate + " FROM bank_call").get(0, Integer.class);
  }
}
