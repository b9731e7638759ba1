package dev.handofffence.shop;

import static dev.handofffence.shop.ShopDatabase.CUSTOMER_1;

import dev.handofffence.test.FakeProvider;
import dev.handofffence.test.FenceTest;
import dev.handofffence.test.TestWorker;
import java.util.UUID;
import org.jooq.DSLContext;
import org.junit.jupiter.api.Test;

/** Verifies the shop's executor under fault injection. */
@FenceTest
class FailureModesTest {

  @Test
  void everyFailureMode_chargesAtMostOnce(TestWorker worker, DSLContext db) {
    db.execute("insert into customer values (?, true)", CUSTOMER_1);
    FakeProvider<String> bank = FakeProvider.returning(() -> "ch_1");
    worker.register(new ChargeCard((key, charge) -> bank.call(key)).definition());

    worker.verifyFailureModes(
        () -> {
          UUID order = UUID.randomUUID();
          db.execute("insert into orders values (?, ?, 1999)", order, CUSTOMER_1);
          return ChargeCard.CONTRACT.request("order-" + order, new Charge(order, CUSTOMER_1, 1999));
        },
        bank);
  }
}
