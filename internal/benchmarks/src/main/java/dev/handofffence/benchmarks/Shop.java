package dev.handofffence.benchmarks;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import javax.sql.DataSource;
import org.jooq.ConnectionRunnable;
import org.jooq.DSLContext;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DataSourceUtils;
import org.springframework.transaction.support.TransactionTemplate;

/**
 * The application that the benchmarks run on each job queue library. This class executes the SQL of
 * a payment, simulates the provider and records each job's latency. Thread-safe.
 */
final class Shop {

  final DataSource pool;
  final Workload workload;
  private final DSLContext db;
  private final TransactionTemplate springTransactions;
  private final CountDownLatch firstJob = new CountDownLatch(1);
  private final CountDownLatch measurementStarted = new CountDownLatch(1);
  private final CountDownLatch remaining;
  private final Map<Integer, Long> startNanos = new ConcurrentHashMap<>();
  private final Queue<Long> latencyNanos = new ConcurrentLinkedQueue<>();
  private final Queue<Integer> charges = new ConcurrentLinkedQueue<>();

  Shop(DataSource pool, Workload workload, int jobs) {
    this.pool = pool;
    this.workload = workload;
    this.db = DSL.using(pool, SQLDialect.POSTGRES);
    this.springTransactions = new TransactionTemplate(new DataSourceTransactionManager(pool));
    this.remaining = new CountDownLatch(jobs);
  }

  void createOrders(int count) {
    db.execute("INSERT INTO orders SELECT generate_series(0, ? - 1)", count);
    db.execute("ANALYZE orders");
  }

  void createOrderAndEnqueue(JobQueue queue, int order) {
    startTimer(order);
    inTransaction(
        connection -> {
          execute(connection, "INSERT INTO orders VALUES (?)", order);
          queue.enqueue(connection, order);
        });
    stopTimer(order);
  }

  /**
   * Runs all steps of a job without a handoff or a completion callback. The libraries that this
   * project is compared with run every job this way.
   */
  void run(int order) {
    startTimer(order);
    if (!workload.callsProvider()) {
      stopTimer(order);
      return;
    }
    inTransaction(connection -> authorize(connection, order));
    charge(order);
    if (workload.marksPaid()) {
      db.connection(connection -> markPaid(connection, order));
    }
  }

  void authorize(Connection connection, int order) throws SQLException {
    execute(connection, "SELECT active FROM customer WHERE id = ? % 1000 FOR UPDATE", order);
    execute(connection, "INSERT INTO ledger VALUES (?) ON CONFLICT DO NOTHING", order);
  }

  String charge(int order) {
    try {
      TimeUnit.MILLISECONDS.sleep(workload.providerMillis());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException(e);
    }
    charges.add(order);
    if (!workload.marksPaid()) {
      stopTimer(order);
    }
    return "charged";
  }

  void markPaid(Connection connection, int order) throws SQLException {
    // The latency excludes this update. Handoff Fence commits it after this method returns, while
    // the other libraries commit it immediately, so the times would not be comparable.
    stopTimer(order);
    execute(connection, "UPDATE orders SET paid = true WHERE id = ?", order);
  }

  /**
   * Starts measuring a job's latency. This method first waits for {@link #startMeasurement}, so
   * that the worker's startup time is not measured.
   */
  void startTimer(int order) {
    firstJob.countDown();
    await(measurementStarted);
    startNanos.putIfAbsent(order, System.nanoTime());
  }

  void stopTimer(int order) {
    Long start = startNanos.remove(order);
    if (start != null) {
      latencyNanos.add(System.nanoTime() - start);
      remaining.countDown();
    }
  }

  void awaitFirstJob() {
    await(firstJob);
  }

  void startMeasurement() {
    measurementStarted.countDown();
  }

  void awaitLastJob() {
    await(remaining);
  }

  double p99Millis() {
    long[] sorted = latencyNanos.stream().mapToLong(Long::longValue).sorted().toArray();
    return sorted[(int) Math.ceil(0.99 * sorted.length) - 1] / 1e6;
  }

  /** Fails if a library skipped or repeated any work. */
  void verify(int jobs) {
    int sent = workload.callsProvider() ? jobs : 0;
    require("charges", sent, charges.size());
    require("charged orders", sent, charges.stream().distinct().count());
    require("ledger rows", sent, db.fetchCount(DSL.table("ledger")));
    require("orders", jobs, db.fetchCount(DSL.table("orders")));
    require(
        "paid orders",
        workload.marksPaid() ? jobs : 0,
        db.fetchCount(DSL.table("orders"), DSL.condition("paid")));
  }

  static void require(String name, long expected, long actual) {
    if (expected != actual) {
      throw new IllegalStateException(
          "Expected %d %s but found %d".formatted(expected, name, actual));
    }
  }

  private void inTransaction(ConnectionRunnable body) {
    if (workload.usesSpring()) {
      springTransactions.executeWithoutResult(
          status ->
              DSL.using(DataSourceUtils.getConnection(pool), SQLDialect.POSTGRES).connection(body));
    } else {
      db.connection(
          connection -> {
            connection.setAutoCommit(false);
            body.run(connection);
            connection.commit();
          });
    }
  }

  private static void execute(Connection connection, String sql, int order) throws SQLException {
    try (var statement = connection.prepareStatement(sql)) {
      statement.setInt(1, order);
      statement.execute();
    }
  }

  private static void await(CountDownLatch latch) {
    try {
      if (!latch.await(5, TimeUnit.MINUTES)) {
        throw new IllegalStateException("Timed out waiting for " + latch.getCount() + " jobs");
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException(e);
    }
  }
}
