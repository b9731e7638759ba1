package dev.handofffence.shop;

import static dev.handofffence.shop.ShopDatabase.CUSTOMER_1;

import dev.handofffence.WorkDefinition;
import dev.handofffence.WorkQueue;
import dev.handofffence.store.DurableSql;
import dev.handofffence.test.FakeProvider;
import dev.handofffence.test.FenceTest;
import dev.handofffence.test.TestWorker;
import java.util.UUID;
import java.util.function.Function;
import javax.sql.DataSource;
import org.jooq.DSLContext;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Verifies the shop's jobs under fault injection. */
@FenceTest
class FailureModesTest {

  @Test
  void everyFailureMode_chargesAtMostOnce(TestWorker worker, DSLContext db) {
    verifyCharge(worker, db, bank -> new ChargeCard((key, charge) -> bank.call(key)).definition());
  }

  @Test
  @Tag("slow")
  void savedCard_isChargedAtMostOnce(TestWorker worker, DSLContext db, WorkQueue queue) {
    var payments = new OrderPayments(db, queue);
    verifyCharge(
        worker,
        db,
        bank -> payments.chargeTheSavedCard((key, card, cents) -> bank.callWith(key, card)));
  }

  private static void verifyCharge(
      TestWorker worker,
      DSLContext db,
      Function<FakeProvider<String>, WorkDefinition<Charge, String>> job) {
    db.execute("insert into customer values (?, true, 'visa') on conflict do nothing", CUSTOMER_1);
    FakeProvider<String> bank = FakeProvider.returning(() -> "ch_1");
    worker.register(job.apply(bank));

    worker.verifyFailureModes(
        () -> {
          UUID order = UUID.randomUUID();
          db.execute("insert into orders values (?, ?, 1999)", order, CUSTOMER_1);
          return ChargeCard.CONTRACT.request("order-" + order, new Charge(order, CUSTOMER_1, 1999));
        },
        bank);
  }

  @Test
  void payoutInAJooqTransaction_paysAtMostOnce(TestWorker worker, DSLContext db) {
    verifyPayout(worker, db, bank -> new SendPayout(db, bank).definition());
  }

  @Test
  @Tag("slow")
  void payoutInAJdbcTransaction_paysAtMostOnce(TestWorker worker, DSLContext db, DataSource pool) {
    verifyPayout(worker, db, bank -> new JdbcSendPayout(pool, bank).definition());
  }

  @Test
  @Tag("slow")
  void payoutWithTheExplicitFence_paysAtMostOnce(TestWorker worker, DSLContext db) {
    verifyPayout(worker, db, bank -> new ExplicitSendPayout(db, bank).definition());
  }

  private static void verifyPayout(
      TestWorker worker,
      DSLContext db,
      Function<PayoutProvider, WorkDefinition<Payout, String>> job) {
    db.transaction(tx -> {
      DurableSql.setScope(tx, "default");
      tx.dsl()
          .execute(
              "insert into payout_authority values ('default', 1, true) on conflict do nothing");
    });
    FakeProvider<String> bank = FakeProvider.returning(() -> "po_1");
    worker.register(job.apply((key, payout) -> bank.call(key)));

    worker.verifyFailureModes(
        () -> {
          String id = UUID.randomUUID().toString();
          return SendPayout.CONTRACT.request(id, new Payout(id, 1, 25_000));
        },
        bank);
  }
}
