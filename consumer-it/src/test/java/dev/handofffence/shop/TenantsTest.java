package dev.handofffence.shop;

import static dev.handofffence.shop.ShopDatabase.CUSTOMER_1;
import static dev.handofffence.store.DurableSql.WORK_STATUS;
import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.Effect;
import dev.handofffence.WorkQueue;
import dev.handofffence.WorkState;
import dev.handofffence.store.DurableSql;
import java.time.Instant;
import java.util.List;
import java.util.UUID;
import org.jooq.SQLDialect;
import org.jooq.conf.Settings;
import org.jooq.impl.DSL;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests the isolation of two tenants that share a database and have one scope each. */
class TenantsTest {

  private final ShopDatabase shop = new ShopDatabase();
  private final WorkQueue books = shop.queue.scope("books");
  private final WorkQueue toys = shop.queue.scope("toys");
  private final Charge charge = new Charge(new UUID(0, 1), CUSTOMER_1, 1999);

  @AfterEach
  void close() {
    shop.close();
  }

  @Test
  void sameKeyInTwoScopes_createsTwoPayments() {
    Bank bank = new Bank(shop.db);
    shop.db.execute("INSERT INTO orders VALUES (?, ?, 1999)", charge.orderId(), CUSTOMER_1);
    books.enqueueAndCommit(ChargeCard.CONTRACT.request("order-1", charge));
    toys.enqueueAndCommit(ChargeCard.CONTRACT.request("order-1", charge));

    shop.runOnce(bank);

    assertThat(bank.charges()).isEqualTo(2);
  }

  @Test
  void job_isVisibleOnlyInItsScope() {
    books.enqueueAndCommit(ChargeCard.CONTRACT.request("order-1", charge));

    assertThat(books.find(ChargeCard.CONTRACT, "order-1")).isPresent();
    assertThat(toys.find(ChargeCard.CONTRACT, "order-1")).isEmpty();
  }

  @Test
  void workStatusView_showsOnlyTheCurrentScope() {
    books.enqueueAndCommit(ChargeCard.CONTRACT.request("order-1", charge));
    toys.enqueueAndCommit(ChargeCard.CONTRACT.request("order-2", charge));

    assertThat(shop.db.fetchValues(WORK_STATUS.KEY)).as("no scope is set").isEmpty();
    assertThat(keysOf("books")).containsExactly("order-1");
    assertThat(keysOf("toys")).containsExactly("order-2");
  }

  /** An application that generates its own types often renders no schema. */
  @Test
  void workStatusView_hasEveryColumnWithItsTypeUnderAnyNameAndSchemaSetting() {
    books.enqueueAndCommit(ChargeCard.CONTRACT.request("order-1", charge));
    var job = books.find(ChargeCard.CONTRACT, "order-1").orElseThrow();
    var settings = new Settings().withRenderSchema(false);
    var other = WORK_STATUS.as("other");

    DSL.using(shop.dataSource, SQLDialect.POSTGRES, settings)
        .transaction(tx -> {
          DurableSql.setScope(tx, "books");
          var row = tx.dsl().selectFrom(WORK_STATUS).fetchSingle();
          var plain = tx.dsl().fetchSingle("TABLE durable.work_status");
          assertThat(row.intoMap().keySet()).isEqualTo(plain.intoMap().keySet());
          assertThat(row.intoArray())
              .containsExactly(
                  "books",
                  "order-1",
                  job.workId(),
                  job.providerKey(),
                  "charge-card",
                  WorkState.READY,
                  Effect.NO,
                  null,
                  plain.get("enqueued_at", Instant.class));
          assertThat(
                  tx.dsl()
                      .select(other.EFFECT)
                      .from(WORK_STATUS.join(other).on(other.WORK_ID.eq(WORK_STATUS.WORK_ID)))
                      .where(other.STATE.eq(WorkState.READY))
                      .fetch(other.EFFECT))
              .containsExactly(Effect.NO);
        });
  }

  private List<String> keysOf(String tenant) {
    return shop.db.transactionResult(tx -> {
      DurableSql.setScope(tx, tenant);
      return tx.dsl().fetchValues(WORK_STATUS.KEY);
    });
  }
}
