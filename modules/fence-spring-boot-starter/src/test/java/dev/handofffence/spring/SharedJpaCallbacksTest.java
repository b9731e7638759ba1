package dev.handofffence.spring;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.ProviderSafety;
import dev.handofffence.Work;
import dev.handofffence.WorkCompletionHandler;
import dev.handofffence.WorkContext;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkExecutor;
import dev.handofffence.WorkExit;
import dev.handofffence.WorkQueue;
import dev.handofffence.store.WorkStore;
import jakarta.persistence.Entity;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import jakarta.persistence.Id;
import java.util.Map;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.jooq.DSLContext;
import org.junit.jupiter.api.Test;
import org.springframework.context.annotation.Bean;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.SharedEntityManagerCreator;
import org.springframework.transaction.PlatformTransactionManager;

/**
 * Tests that completion callbacks share a transaction, but not the entities that Hibernate caches.
 */
class SharedJpaCallbacksTest {

  private static final int JOBS = 100;

  private static final WorkContract<String, String> CONTRACT =
      WorkContract.of("deposit", String.class, String.class, ProviderSafety.IDEMPOTENT);

  @Entity(name = "balance")
  static class Balance {
    @Id int id;
    int amount;
  }

  static class Jpa {

    @Bean
    DataSource dataSource(TestDatabase database) {
      return new SmallContext.OneDatabase().dataSource(database);
    }

    @Bean
    EntityManagerFactory entityManagerFactory(DataSource dataSource) {
      return SpringTransactionsTest.entityManagerFactory(dataSource);
    }

    @Bean
    PlatformTransactionManager transactionManager(EntityManagerFactory factory) {
      return new JpaTransactionManager(factory);
    }
  }

  /**
   * Adds 1 with SQL and 1 through the entity. A stale entity would overwrite the first addition.
   */
  static class Deposit
      implements WorkExecutor<String, String>, WorkCompletionHandler<String, String> {

    private final EntityManager entities;

    Deposit(EntityManagerFactory factory) {
      this.entities = SharedEntityManagerCreator.createSharedEntityManager(factory);
    }

    @Override
    public WorkContract<String, String> contract() {
      return CONTRACT;
    }

    @Override
    public WorkExit<String> execute(WorkContext<String, String> work) {
      return WorkExit.succeeded("paid");
    }

    @Override
    public void onCompletion(DSLContext tx, Work<String, String> work) {
      tx.execute("update balance set amount = amount + 1");
      tx.execute("insert into deposit values (txid_current())");
      entities.find(Balance.class, 1).amount++;
    }
  }

  @Test
  void callbacksInOneTransaction_seeNoStaleEntityAndLoseNoChange() {
    TestDatabase empty = TestDatabase.create();
    WorkStore.of(new SmallContext.OneDatabase().dataSource(empty)).deploy();
    try (var context = SmallContext.start(empty, Map.of(), Jpa.class, Deposit.class)) {
      JdbcTemplate database = new JdbcTemplate(context.getBean(DataSource.class));
      database.execute(
          "create table deposit (tx bigint); insert into balance (id, amount) values (1, 0)");

      // Only callbacks that have been fast share a transaction, which may take several rounds.
      int jobs = 0;
      while (database.queryForList("select distinct tx from deposit").size() == jobs) {
        assertThat(jobs).as("callbacks without a shared transaction").isLessThan(100 * JOBS);
        int total = jobs + JOBS;
        context
            .getBean(WorkQueue.class)
            .enqueueAllAndCommit(
                IntStream.range(jobs, total).mapToObj(n -> CONTRACT.request("d" + n, "")).toList());
        Eventually.that(
            () ->
                assertThat(database.queryForObject("select count(*) from deposit", int.class))
                    .isEqualTo(total));
        jobs = total;
      }

      assertThat(database.queryForObject("select amount from balance", int.class))
          .isEqualTo(2 * jobs);
    }
  }
}
