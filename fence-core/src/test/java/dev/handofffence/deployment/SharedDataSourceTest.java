package dev.handofffence.deployment;

import static dev.handofffence.fixture.EnqueueFixture.SEND;
import static dev.handofffence.fixture.EnqueueFixture.assertRejected;
import static dev.handofffence.fixture.EnqueueFixture.request;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.zaxxer.hikari.HikariDataSource;
import dev.handofffence.Problem;
import dev.handofffence.WorkQueue;
import dev.handofffence.fixture.Concurrently;
import dev.handofffence.fixture.DurableDatabase;
import dev.handofffence.fixture.EnqueueFixture;
import dev.handofffence.store.WorkStore;
import dev.handofffence.testing.PostgresServer;
import dev.handofffence.worker.Worker;
import javax.sql.DataSource;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.TransactionAwareDataSourceProxy;
import org.springframework.transaction.support.TransactionTemplate;

/**
 * Tests data sources that are pooled, transaction-aware, routed by tenant or shared with another
 * application.
 */
class SharedDataSourceTest {

  @AutoClose private final EnqueueFixture fixture = new EnqueueFixture();
  private final DurableDatabase database = fixture.database();

  /**
   * The application passes the outer jOOQ configuration, which wraps the connection pool, instead
   * of a transaction's configuration. Autocommit is off, so the writes would never be committed.
   */
  @Test
  void outerConfigurationOfAPoolWithoutAutocommit_isRejected() {
    try (HikariDataSource pool = new HikariDataSource()) {
      pool.setDataSource(database.runtime());
      pool.setAutoCommit(false);
      pool.setSchema("public"); // new connections start with an open transaction
      pool.setMaximumPoolSize(2);
      fixture.queue(pool).enqueueAndCommit(request("waiting", "one"));
      WorkQueue outer =
          fixture.queue(pool).in(DSL.using(pool, SQLDialect.POSTGRES).configuration());

      assertRejected(Problem.TRANSACTION_REQUIRED, () -> outer.enqueue(request("k", "one")));
      assertRejected(Problem.TRANSACTION_REQUIRED, () -> outer.cancel(SEND, "waiting"));
    }
  }

  @Test
  void transactionAwareDataSource_doesNotCommitTheApplicationsWrites() {
    DataSource target = database.runtime();
    DataSource aware = new TransactionAwareDataSourceProxy(target);
    WorkQueue queue =
        WorkQueue.builder(aware, DSL.using(aware, SQLDialect.POSTGRES)::transactionResult).build();
    new TransactionTemplate(new DataSourceTransactionManager(target))
        .executeWithoutResult(status -> {
          queue
              .in(DSL.using(aware, SQLDialect.POSTGRES).configuration())
              .enqueue(request("k", "one"));
          assertRejected(Problem.TRANSACTION_REQUIRED, () -> queue.find(SEND, "k"));
          assertRejected(
              Problem.TRANSACTION_REQUIRED, () -> queue.enqueueAndCommit(request("other", "one")));
          status.setRollbackOnly();
        });
    assertThat(queue.find(SEND, "k")).isEmpty();
  }

  @Test
  @Tag("slow")
  void routingDataSource_keepsTenantsApart() {
    ThreadLocal<Integer> tenant = ThreadLocal.withInitial(() -> 0);

    try (DurableDatabase other = DurableDatabase.create()) {
      other.execute("UPDATE durable.store SET store_id = gen_random_uuid()");
      DataSource routing =
          new DelegatingDataSource() {
            @Override
            public DataSource getTargetDataSource() {
              return (tenant.get() == 0 ? database : other).runtime();
            }
          };
      WorkQueue queue = WorkQueue.of(DSL.using(routing, SQLDialect.POSTGRES));

      Concurrently.run(
          12,
          i -> {
            tenant.set(i % 2);
            if (tenant.get() == 0) {
              queue.enqueueAndCommit(request("ours-" + i, "one"));
            } else {
              assertRejected(
                  Problem.STORE_MISMATCH,
                  () -> queue.enqueueAndCommit(request("theirs-" + i, "one")));
            }
            return i;
          });

      assertThat(database.queryValue("SELECT count(*) FROM durable.work")).isEqualTo("6");
      tenant.set(1);
      assertRejected(Problem.STORE_MISMATCH, () -> queue.cancel(SEND, "ours-0"));
    }
  }

  @Test
  @Tag("slow")
  void workerOnAScopedQueue_isRejected() {
    WorkQueue queue = WorkQueue.of(DSL.using(database.runtime(), SQLDialect.POSTGRES));
    assertThatThrownBy(() -> Worker.builder(queue.scope("canary")))
        .hasMessageContainingAll("DUR100", "all scopes", "one store per database");
  }

  @Test
  @Tag("slow")
  void secondApplication_failsWithOneStorePerDatabaseHint() {
    try (SingleRoleDatabase first = new SingleRoleDatabase()) {
      DataSource second = PostgresServer.actingAs(DurableDatabase.RUNTIME, first.superuser());
      assertThatThrownBy(() -> WorkStore.of(second).deploy())
          .hasMessageContaining("one store per database");
      assertThatThrownBy(() -> WorkQueue.of(DSL.using(second, SQLDialect.POSTGRES)))
          .hasMessageContaining("one store per database");
    }
  }

  @Test
  @Tag("slow")
  void unrelatedSchemaNamedDurable_isNamedInTheError() {
    database.execute(
        "DROP SCHEMA durable CASCADE; CREATE SCHEMA durable; CREATE TABLE durable.goods (id int)");
    assertThatThrownBy(() -> WorkStore.of(database.superuser()).deploy())
        .hasMessageContainingAll("one store per database", "Rename");
  }
}
