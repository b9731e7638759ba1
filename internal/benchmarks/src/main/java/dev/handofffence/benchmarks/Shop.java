package dev.handofffence.benchmarks;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.Collections;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.function.IntConsumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.jooq.ConnectionRunnable;
import org.jooq.DSLContext;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;
import org.jspecify.annotations.Nullable;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DataSourceUtils;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

/**
 * The application that the benchmarks run on each job queue library. This class executes the SQL of
 * a payment, simulates the provider and records each job's latency. Thread-safe.
 */
final class Shop implements AutoCloseable {

  static final int CUSTOMERS = 1000;
  static final int MAX_SET = 64;

  private static final String RECORD_EFFECTS =
      """
      UPDATE orders SET paid = job.paid
      FROM (SELECT id, bool_or(effect = 'YES') AS paid FROM unnest(?::int[], ?::text[]) AS j (id, effect) GROUP BY id) job
      WHERE orders.id = job.id
      """;

  final Pools pools;
  final DataSource pool;
  final Workload workload;
  final PlatformTransactionManager transactionManager;
  final DSLContext db;
  private final DSLContext owner;

  /** On Citus, each statement names the customer, so that it runs on one data node. */
  private final boolean isDistributed;

  private final @Nullable JpaPayments jpa;
  private final TransactionTemplate springTransactions;
  private final CountDownLatch firstJob = new CountDownLatch(1);
  private final CountDownLatch measurementStarted = new CountDownLatch(1);
  private final CountDownLatch remaining;
  private final Map<Integer, Long> startNanos = new ConcurrentHashMap<>();
  private final Queue<Long> latencyNanos = new ConcurrentLinkedQueue<>();
  private final Queue<Integer> charges = new ConcurrentLinkedQueue<>();
  private final Map<Integer, Integer> failures = new ConcurrentHashMap<>();
  private volatile @Nullable GroupedByHand checks;
  private volatile @Nullable GroupedByHand payments;
  private volatile int readsBeforeUpdate;
  private volatile IntConsumer onCommit = order -> {};
  private volatile IntConsumer onCharge = order -> {};

  Shop(Pools pools, Workload workload, int jobs) {
    this.pools = pools;
    this.pool = pools.application();
    this.workload = workload;
    this.db = DSL.using(pool, SQLDialect.POSTGRES);
    this.owner = DSL.using(pools.owner(), SQLDialect.POSTGRES);
    this.isDistributed = Database.hasCitus(owner);
    this.jpa = workload == Workload.JPA_PAYMENT ? new JpaPayments(pool) : null;
    this.transactionManager =
        jpa == null ? new DataSourceTransactionManager(pool) : jpa.transactionManager;
    this.springTransactions = new TransactionTemplate(transactionManager);
    this.remaining = new CountDownLatch(jobs);
  }

  void createOrders(int count) {
    String columns = isDistributed ? "n % " + CUSTOMERS + ", n" : "n";
    owner.execute(
        "INSERT INTO orders SELECT " + columns + " FROM generate_series(0, ? - 1) n", count);
    owner.execute("ANALYZE orders");
    if (workload.usesSets()) {
      Integer[] denied =
          IntStream.range(0, CUSTOMERS).filter(workload::denies).boxed().toArray(Integer[]::new);
      owner.execute(
          "UPDATE customer SET active = NOT active WHERE active = (id = ANY (?))", DSL.val(denied));
    }
  }

  /** Places an order and measures the duration of its transaction. */
  void placeOrderNow(JobQueue queue, int order) {
    startTimer(order);
    placeOrder(queue, order);
    stopTimer(order);
  }

  void placeOrder(JobQueue queue, int order) {
    inTransaction(connection -> {
      insertOrder(connection, order);
      queue.enqueue(connection, order);
    });
    orderCommitted(order);
  }

  void insertOrder(Connection connection, int order) throws SQLException {
    if (isDistributed) {
      execute(connection, "INSERT INTO orders VALUES (?, ?)", order % CUSTOMERS, order);
    } else {
      execute(connection, "INSERT INTO orders VALUES (?)", order);
    }
  }

  void orderCommitted(int order) {
    onCommit.accept(order);
  }

  void onCommit(IntConsumer listener) {
    onCommit = listener;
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
    if (!(checks == null ? authorizeAlone(order) : checks.ask(order))) {
      stopTimer(order);
      return;
    }
    charge(order);
    if (payments != null) {
      payments.ask(order);
    } else if (jpa != null) {
      inTransaction(connection -> markPaid(connection, order));
    } else if (workload.marksPaid()) {
      db.connection(connection -> markPaid(connection, order));
    }
  }

  private boolean authorizeAlone(int order) {
    var isAllowed = new AtomicBoolean();
    inTransaction(connection -> isAllowed.set(authorize(connection, order)));
    return isAllowed.get();
  }

  /** Makes {@link #run} use the set-based SQL, for the orders of all threads that are waiting. */
  void groupByHand() {
    checks =
        new GroupedByHand(orders -> {
          Set<Integer> allowed = new HashSet<>();
          inTransaction(connection -> allowed.addAll(authorizeAll(connection, orders)));
          return allowed;
        });
    payments =
        new GroupedByHand(orders -> {
          String[] effects = Collections.nCopies(orders.length, "YES").toArray(String[]::new);
          db.connection(connection -> recordEffects(connection, orders, effects));
          return Set.of();
        });
  }

  /** Like {@link #authorize}, with two statements for all orders. Returns the allowed ones. */
  Set<Integer> authorizeAll(Connection connection, int[] orders) throws SQLException {
    Set<Integer> active = new HashSet<>();
    try (var statement =
        connection.prepareStatement(
            "SELECT id FROM customer WHERE id = ANY (?) AND active ORDER BY id FOR UPDATE")) {
      statement.setObject(1, IntStream.of(orders).map(order -> order % CUSTOMERS).toArray());
      for (var rows = statement.executeQuery(); rows.next(); ) {
        active.add(rows.getInt(1));
      }
    }
    int[] allowed =
        IntStream.of(orders).filter(each -> active.contains(each % CUSTOMERS)).toArray();
    if (allowed.length > 0) {
      try (var statement =
          connection.prepareStatement(
              "INSERT INTO ledger SELECT unnest(?::int[]) ON CONFLICT DO NOTHING")) {
        statement.setObject(1, allowed);
        statement.execute();
      }
    }
    return IntStream.of(allowed).boxed().collect(Collectors.toSet());
  }

  /**
   * Runs an attempt of a job that never succeeds, and returns whether to retry the job. The attempt
   * executes no SQL, so that the workload measures how a library records failures.
   */
  boolean failAttempt(int order) {
    startTimer(order);
    boolean isFirst = failures.merge(order, 1, Integer::sum) == 1;
    if (!isFirst) {
      stopTimer(order);
    }
    return isFirst;
  }

  /** Locks the customer and, if it is active, writes the ledger row and returns true. */
  boolean authorize(Connection connection, int order) throws SQLException {
    if (jpa != null) {
      jpa.authorize(order);
      return true;
    }
    int customer = order % CUSTOMERS;
    try (var lock =
        connection.prepareStatement("SELECT active FROM customer WHERE id = ? FOR UPDATE")) {
      lock.setInt(1, customer);
      var rows = lock.executeQuery();
      if (!rows.next() || !rows.getBoolean(1)) {
        return false;
      }
    }
    if (isDistributed) {
      execute(
          connection, "INSERT INTO ledger VALUES (?, ?) ON CONFLICT DO NOTHING", customer, order);
    } else {
      execute(connection, "INSERT INTO ledger VALUES (?) ON CONFLICT DO NOTHING", order);
    }
    return true;
  }

  String charge(int order) {
    sleep(TimeUnit.MILLISECONDS.toNanos(workload.providerMillis()));
    charges.add(order);
    onCharge.accept(order);
    if (!workload.marksPaid()) {
      stopTimer(order);
    }
    return "charged";
  }

  void onCharge(IntConsumer listener) {
    onCharge = listener;
  }

  int countCharges() {
    return charges.size();
  }

  /** Sets the number of statements that mark an order as paid. The default is one. */
  void markPaidWith(int statements) {
    readsBeforeUpdate = statements - 1;
  }

  void markPaid(Connection connection, int order) throws SQLException {
    for (int i = 0; i < readsBeforeUpdate; i++) {
      execute(connection, "SELECT active FROM customer WHERE id = ?", order % CUSTOMERS);
    }
    // The latency excludes this update. Handoff Fence commits it after this method returns, while
    // the other libraries commit it immediately, so the times would not be comparable.
    stopTimer(order);
    if (jpa != null) {
      jpa.markPaid(order);
    } else if (isDistributed) {
      execute(
          connection,
          "UPDATE orders SET paid = true WHERE customer_id = ? AND id = ?",
          order % CUSTOMERS,
          order);
    } else {
      execute(connection, "UPDATE orders SET paid = true WHERE id = ?", order);
    }
  }

  /** Writes the effects of several jobs to their orders, with one statement unless on Citus. */
  void recordEffects(Connection connection, int[] orders, String[] effects) throws SQLException {
    if (isDistributed) {
      // The orders are on different data nodes, and each statement must name its customer.
      for (int i = 0; i < orders.length; i++) {
        if (effects[i].equals("YES")) {
          markPaid(connection, orders[i]);
        }
      }
      return;
    }
    IntStream.of(orders).forEach(this::stopTimer);
    try (var statement = connection.prepareStatement(RECORD_EFFECTS)) {
      statement.setObject(1, orders);
      statement.setObject(2, effects);
      statement.execute();
    }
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
    long allowed = IntStream.range(0, jobs).filter(n -> !workload.denies(n % CUSTOMERS)).count();
    long sent = workload.callsProvider() ? allowed : 0;
    require(
        "denied charges", 0, charges.stream().filter(n -> workload.denies(n % CUSTOMERS)).count());
    require("charges", sent, charges.size());
    require(
        "failed attempts",
        workload == Workload.FAILING ? 2L * jobs : 0,
        failures.values().stream().mapToLong(Integer::longValue).sum());
    require("charged orders", sent, charges.stream().distinct().count());
    require("ledger rows", sent, db.fetchCount(DSL.table("ledger")));
    require("orders", jobs, db.fetchCount(DSL.table("orders")));
    require(
        "paid orders",
        workload.marksPaid() ? allowed : 0,
        db.fetchCount(DSL.table("orders"), DSL.condition("paid")));
  }

  @Override
  public void close() {
    if (jpa != null) {
      jpa.close();
    }
    Stream.of(checks, payments).filter(Objects::nonNull).forEach(GroupedByHand::close);
  }

  static void require(String name, long expected, long actual) {
    if (expected != actual) {
      throw new IllegalStateException(
          "Expected %d %s but found %d".formatted(expected, name, actual));
    }
  }

  void inTransaction(ConnectionRunnable body) {
    if (workload.usesSpring()) {
      springTransactions.executeWithoutResult(status ->
          DSL.using(DataSourceUtils.getConnection(pool), SQLDialect.POSTGRES).connection(body));
    } else {
      db.connection(connection -> {
        connection.setAutoCommit(false);
        body.run(connection);
        connection.commit();
      });
    }
  }

  private static void execute(Connection connection, String sql, int... values)
      throws SQLException {
    try (var statement = connection.prepareStatement(sql)) {
      for (int i = 0; i < values.length; i++) {
        statement.setInt(i + 1, values[i]);
      }
      statement.execute();
    }
  }

  /** Unlike {@code Thread.sleep}, does not round the time to milliseconds. */
  static void sleepUntil(long nanoTime) {
    while (nanoTime - System.nanoTime() > 0) {
      LockSupport.parkNanos(nanoTime - System.nanoTime());
    }
  }

  private static void sleep(long nanos) {
    try {
      TimeUnit.NANOSECONDS.sleep(nanos);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException(e);
    }
  }

  static void await(CountDownLatch latch) {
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
