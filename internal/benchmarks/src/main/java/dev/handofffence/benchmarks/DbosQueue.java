package dev.handofffence.benchmarks;

import dev.dbos.transact.DBOS;
import dev.dbos.transact.config.DBOSConfig;
import dev.dbos.transact.migrations.MigrationManager;
import dev.dbos.transact.workflow.QueueOptions;
import dev.dbos.transact.workflow.Workflow;
import dev.dbos.transact.workflow.WorkflowClassName;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import org.jooq.impl.DSL;

/** Runs the benchmark's jobs on DBOS, as workflows with one step, which is their cheapest form. */
public final class DbosQueue implements JobQueue {

  private static final String NAME = "payments";

  private static final String ENQUEUE =
      """
      SELECT dbos.enqueue_workflow(workflow_name => 'pay', class_name => 'payments', queue_name => 'payments',
        workflow_id => ?, positional_args => ARRAY[to_json(?::int)])
      """;

  /** It is public, because DBOS creates a proxy for it. */
  public interface Payments {
    void pay(int order);
  }

  /** It is public, because DBOS calls it by reflection. */
  @WorkflowClassName(NAME)
  public final class Workflows implements Payments {
    private final DBOS dbos;

    Workflows(DBOS dbos) {
      this.dbos = dbos;
    }

    @Workflow
    @Override
    public void pay(int order) {
      dbos.runStep(() -> shop.run(order), "pay");
    }
  }

  private final Shop shop;
  private final Settings settings;
  private final DBOSConfig config;

  DbosQueue(Shop shop, Settings settings) {
    this.shop = shop;
    this.settings = settings;
    this.config =
        DBOSConfig.defaults(NAME)
            .withDataSource(shop.pool)
            .withAppVersion("1")
            .withExecutorId("worker");
    MigrationManager.runMigrations(config);
    shop.db.execute("TRUNCATE dbos.workflow_status CASCADE");
  }

  @Override
  public void enqueue(Connection transaction, int order) throws SQLException {
    try (var statement = transaction.prepareStatement(ENQUEUE)) {
      statement.setString(1, "order-" + order);
      statement.setInt(2, order);
      statement.execute();
    }
  }

  @Override
  public void enqueueAll(List<Integer> orders) {
    shop.inTransaction(connection -> {
      for (int order : orders) {
        enqueue(connection, order);
      }
    });
  }

  @Override
  public int size() {
    return shop.db.fetchCount(DSL.table("dbos.workflow_status"));
  }

  @Override
  public String unfinishedJobs() {
    return "SELECT 1 FROM dbos.workflow_status WHERE status <> 'SUCCESS'";
  }

  @Override
  public AutoCloseable startWorker() {
    QueueOptions options = QueueOptions.empty();
    if (settings == Settings.TUNED) {
      shop.db.execute("ANALYZE dbos.workflow_status");
      // DBOS fills its free slots only when it polls. So it gets as many slots as db-scheduler may
      // fetch jobs, and a short interval.
      options =
          QueueOptions.setWorkerConcurrency(4 * shop.workload.concurrency())
              .andPollingInterval(Duration.ofMillis(10));
    }
    DBOS dbos = new DBOS(config);
    dbos.registerProxy(Payments.class, new Workflows(dbos));
    dbos.launch();
    dbos.registerQueue(NAME, options);
    return dbos::shutdown;
  }
}
