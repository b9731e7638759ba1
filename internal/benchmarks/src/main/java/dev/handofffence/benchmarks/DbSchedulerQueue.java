package dev.handofffence.benchmarks;

import com.github.kagkarlsson.scheduler.Scheduler;
import com.github.kagkarlsson.scheduler.SchedulerClient;
import com.github.kagkarlsson.scheduler.task.CompletionHandler;
import com.github.kagkarlsson.scheduler.task.Task;
import com.github.kagkarlsson.scheduler.task.TaskInstance;
import com.github.kagkarlsson.scheduler.task.helper.Tasks;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import javax.sql.DataSource;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;

/**
 * Runs the benchmark's jobs on db-scheduler, another job queue library. When tuned, it uses
 * lock-and-fetch polling, which is db-scheduler's strategy for high throughput.
 */
class DbSchedulerQueue implements JobQueue {

  private static final ThreadLocal<Connection> TRANSACTION = new ThreadLocal<>();

  private final Shop shop;
  private final Settings settings;
  private final Task<String> task;
  private final SchedulerClient client;
  private volatile Runnable wakeWorker = () -> {};

  DbSchedulerQueue(Shop shop, Settings settings) {
    this.shop = shop;
    this.settings = settings;
    this.task =
        shop.workload == Workload.FAILING
            ? Tasks.custom("charge", String.class).execute((job, context) -> fail(shop, job))
            : Tasks.oneTime("charge", String.class)
                .execute((job, context) -> shop.run(Integer.parseInt(job.getData())));
    DataSource transactionAware =
        new DelegatingDataSource(shop.pool) {
          @Override
          public Connection getConnection() throws SQLException {
            Connection current = TRANSACTION.get();
            return current == null ? super.getConnection() : current;
          }
        };
    this.client = SchedulerClient.Builder.create(transactionAware, task).build();
  }

  /** Reports the failure without an exception, as the executor in {@link FenceQueue} does. */
  private static CompletionHandler<String> fail(Shop shop, TaskInstance<String> job) {
    return shop.failAttempt(Integer.parseInt(job.getData()))
        ? (attempt, operations) -> operations.reschedule(attempt, Instant.now().plusMillis(1))
        : (attempt, operations) -> operations.remove();
  }

  @Override
  public void enqueue(Connection transaction, int order) throws SQLException {
    TRANSACTION.set(
        new SingleConnectionDataSource(transaction, /* suppressClose= */ true).getConnection());
    try {
      client.scheduleIfNotExists(instance(order), Instant.now());
    } finally {
      TRANSACTION.remove();
    }
  }

  @Override
  public void enqueueAll(List<Integer> orders) {
    client.scheduleBatch(
        orders.stream().<TaskInstance<?>>map(this::instance).toList(), Instant.now());
  }

  @Override
  public int size() {
    return DSL.using(shop.pool, SQLDialect.POSTGRES).fetchCount(DSL.table("scheduled_tasks"));
  }

  @Override
  public String unfinishedJobs() {
    return "SELECT 1 FROM scheduled_tasks";
  }

  @Override
  public AutoCloseable startWorker() {
    var builder = Scheduler.create(shop.pool, task);
    if (settings == Settings.TUNED) {
      DSL.using(shop.pools.owner(), SQLDialect.POSTGRES).execute("ANALYZE scheduled_tasks");
      builder =
          builder
              .threads(shop.workload.concurrency())
              // The lower and upper limits for fetched jobs, as multiples of the thread count.
              .pollUsingLockAndFetch(1, 4)
              .pollingInterval(Duration.ofMillis(100));
    }
    Scheduler scheduler = builder.build();
    scheduler.start();
    wakeWorker = scheduler::triggerCheckForDueExecutions;
    return scheduler::stop;
  }

  /** Has the default settings, but each checkout wakes the worker, which must be in its process. */
  static final class Woken extends DbSchedulerQueue {
    Woken(Shop shop) {
      super(shop, Settings.DEFAULT);
    }

    @Override
    public void checkout(Shop shop, int order) throws SQLException {
      super.checkout(shop, order);
      super.wakeWorker.run();
    }
  }

  private TaskInstance<String> instance(int order) {
    return task.instance("order-" + order, Integer.toString(order));
  }
}
