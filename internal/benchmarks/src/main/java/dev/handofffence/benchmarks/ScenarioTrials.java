package dev.handofffence.benchmarks;

import com.zaxxer.hikari.HikariDataSource;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.SplittableRandom;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/** Runs the trials of one contender in a scenario, in a database of its own. */
final class ScenarioTrials implements AutoCloseable {

  private static final int WORKER_POOL_SIZE = 10;
  private static final int WEB_POOL_SIZE = 20;

  /** The payments per second in {@link Scenario#SIZING}. */
  private static final int SIZING_RATE = 5;

  /** The payments per second in {@link Scenario#LONG_REPORT}. */
  private static final int LONG_REPORT_RATE = 50;

  /** The default polling interval of db-scheduler. */
  private static final int DB_SCHEDULER_POLL_SECONDS = 10;

  private final Scenario scenario;
  private final Contender contender;
  private final double scale;
  private final Database database;
  private final Monitor monitor;
  private final String url;

  /** Holds the old snapshot, if the scenario has one. */
  private final Connection reader;

  /** The pools and workers of the current trial, newest first. */
  private final Deque<AutoCloseable> opened = new ArrayDeque<>();

  /** The planned time of each order. */
  private final Map<Integer, Long> placedAt = new ConcurrentHashMap<>();

  private int orders;
  private int trials;

  /**
   * Creates the database and warms up.
   *
   * @param port where the application connects, which is the server or a {@link SlowLink} to it
   */
  ScenarioTrials(Scenario scenario, Contender contender, String serverUrl, int port, double scale)
      throws Exception {
    this.scenario = scenario;
    this.contender = contender;
    this.scale = scale;
    this.database = new Database(serverUrl);
    database.create();
    this.monitor = new Monitor(database);
    this.reader = database.connectAsSuperuser();
    this.url = contender.configure(database.url().replaceFirst(":\\d+/", ":" + port + "/"));
    if (scenario.kind == Scenario.Kind.LONG_REPORT) {
      monitor.execute(History.KEEP_STATISTICS);
    }
    try {
      startWorkers(1, Workload.PAYMENT);
      placeOrders(openCheckout(), 100, scaled(100));
      monitor.awaitPayments();
    } finally {
      endTrial();
    }
    switch (scenario.kind) {
      case OLD_SNAPSHOT -> {
        holdSnapshot();
        monitor.execute(History.deadJobs(scaled(360_000), 5));
      }
      case LONG_REPORT -> {
        holdSnapshot();
        int jobs = scaled(3_600 * LONG_REPORT_RATE);
        if (contender.isFence()) {
          monitor.execute(History.deadJobs(jobs, LONG_REPORT_RATE));
          monitor.execute(History.ANALYZE_BUSY_JOBS);
        } else {
          // On average, the orders of half a polling interval are waiting.
          int usual = LONG_REPORT_RATE * DB_SCHEDULER_POLL_SECONDS / 2;
          int waiting = contender == Contender.BEST_CASE_DB_SCHEDULER ? 5 : usual;
          monitor.execute(History.deadTasks(jobs, LONG_REPORT_RATE));
          monitor.execute(History.analyzeBusyTasks(waiting));
        }
      }
      case AGED -> monitor.execute(History.finishedJobs(scaled(300_000)));
      default -> {}
    }
  }

  private void holdSnapshot() throws SQLException {
    reader.setAutoCommit(false);
    reader.setTransactionIsolation(Connection.TRANSACTION_REPEATABLE_READ);
    try (var statement = reader.createStatement()) {
      statement.execute("SELECT 1");
    }
  }

  /** Runs one trial, and returns a figure for each column of the scenario. */
  List<Double> run() throws Exception {
    trials++;
    try {
      return switch (scenario.kind) {
        case SIZING -> sizing();
        case STARTUP -> Startup.measure(contender, url, orders++);
        case CHECKOUT -> checkout();
        case BACKLOG -> backlog();
        case SLOW_CALLBACK -> slowCallback();
        case OLD_SNAPSHOT -> oldSnapshot();
        case LONG_REPORT -> longReport();
        case GENERATOR -> checkGenerator();
        case AGED -> aged();
      };
    } finally {
      endTrial();
    }
  }

  private List<Double> sizing() throws Exception {
    Shop worker = shop(Workload.PAYMENT, WORKER_POOL_SIZE);
    opened.push(contender.startWorker(worker));
    Checkout checkout = openCheckout();
    double stored = monitor.storedBytes();
    int warmUp = scaled(1_500); // so many that the size of a page does not distort the storage
    pay(checkout, worker, 150, warmUp);

    int payments = scaled(100);
    String wal = monitor.walPosition();
    Cost busy = measure(() -> pay(checkout, worker, SIZING_RATE, payments));
    double walBytes = monitor.walBytesSince(wal);

    Thread.sleep(scaled(5_000)); // lets the worker lengthen its polling interval
    int idleMillis = scaled(30_000);
    Cost idle = measure(() -> Thread.sleep(idleMillis));
    return List.of(
        100 * busy.cpuMillis / (1_000.0 * payments / SIZING_RATE),
        100 * idle.cpuMillis / idleMillis,
        walBytes / 1_000 / payments,
        (monitor.storedBytes() - stored) / 1_000 / (warmUp + payments),
        busy.statements / payments,
        idle.statements * 60_000 / idleMillis);
  }

  private record Cost(double cpuMillis, double statements) {}

  private interface Phase {
    void run() throws Exception;
  }

  private Cost measure(Phase phase) throws Exception {
    monitor.resetStatements();
    double cpu = monitor.serverCpuMillis();
    phase.run();
    return new Cost(monitor.serverCpuMillis() - cpu, monitor.countStatements("%"));
  }

  /** Waits for the charges without a query, whose CPU time would count as the library's. */
  private void pay(Checkout checkout, Shop worker, int perSecond, int count) throws Exception {
    CountDownLatch charges = new CountDownLatch(count);
    worker.onCharge(order -> charges.countDown());
    placeOrders(checkout, perSecond, count);
    Shop.await(charges);
    monitor.awaitNoRows(checkout.queue.unfinishedJobs());
  }

  private List<Double> checkout() throws Exception {
    startWorkers(4, Workload.PAYMENT);
    Checkout checkout = openCheckout();
    placeOrders(checkout, 120, scaled(120)); // prepares the statements of the new connections
    double[] millis = placeOrders(checkout, 120, scaled(600));
    monitor.awaitPayments();
    return List.of(millis[millis.length / 2], p99(millis));
  }

  static double p99(double[] sorted) {
    return sorted[(int) Math.ceil(0.99 * sorted.length) - 1];
  }

  private List<Double> backlog() throws Exception {
    database.reset();
    Shop shop = shop(Workload.SLOW_PROVIDER, 1);
    Trial.createBacklog(shop, contender.open(shop), 2_000);
    startWorkers(1, Workload.SLOW_PROVIDER);
    while (monitor.countPaidOrders() == 0) {
      Thread.sleep(20);
    }
    Thread.sleep(scaled(1_000));
    double before = monitor.countPaidOrders();
    long start = System.nanoTime();
    Thread.sleep(scaled(4_000));
    return List.of((monitor.countPaidOrders() - before) * 1e9 / (System.nanoTime() - start));
  }

  private List<Double> slowCallback() throws Exception {
    database.reset();
    Shop shop = shop(Workload.PAYMENT, WORKER_POOL_SIZE);
    shop.markPaidWith(5);
    Trial.createBacklog(shop, contender.open(shop), Math.max(2_000, scaled(2_000)));
    opened.push(contender.startWorker(shop));
    while (monitor.countPaidOrders() == 0) {
      Thread.sleep(20);
    }
    double unpaid = mostUnpaid(shop, scaled(1_000));
    double before = monitor.countPaidOrders();
    long start = System.nanoTime();
    unpaid = Math.max(unpaid, mostUnpaid(shop, scaled(14_000)));
    return List.of(
        (monitor.countPaidOrders() - before) * 1e9 / (System.nanoTime() - start), unpaid);
  }

  /** Returns the highest number of orders that are seen to be charged but not paid. */
  private double mostUnpaid(Shop shop, int millis) throws InterruptedException {
    long end = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(millis);
    double most = 0;
    while (end - System.nanoTime() > 0) {
      Thread.sleep(100);
      most = Math.max(most, shop.countCharges() - monitor.countPaidOrders());
    }
    return most;
  }

  private List<Double> oldSnapshot() throws Exception {
    startWorkers(1, Workload.PAYMENT);
    Checkout checkout = openCheckout();
    placeOrders(checkout, 20, 5); // the worker's first scans are not measured
    monitor.awaitPayments();
    int payments = scaled(50);
    monitor.resetStatements();
    double cpu = monitor.serverCpuMillis();
    placeOrders(checkout, 5, payments);
    monitor.awaitPayments();
    return List.of(monitor.countBuffers() / payments, (monitor.serverCpuMillis() - cpu) / payments);
  }

  private List<Double> longReport() throws Exception {
    Queue<Double> waits = new ConcurrentLinkedQueue<>();
    for (int i = 0; i < 3; i++) {
      Shop shop = shop(Workload.PAYMENT, WORKER_POOL_SIZE);
      shop.onCharge(order ->
          waits.add((System.nanoTime() - Objects.requireNonNull(placedAt.get(order))) / 1e6));
      opened.push(contender.startWorker(shop));
      if (contender.isStaggered()) {
        Thread.sleep(scaled(1_000 * DB_SCHEDULER_POLL_SECONDS / 3));
      }
    }
    Checkout checkout = openCheckout();
    placeOrders(checkout, LONG_REPORT_RATE, scaled(100)); // the first scans are not measured
    monitor.awaitPayments();
    waits.clear();
    int payments = scaled(20 * LONG_REPORT_RATE);
    monitor.resetStatements();
    double cpuBefore = monitor.serverCpuMillis();
    placeOrders(checkout, LONG_REPORT_RATE, payments);
    monitor.awaitPayments();
    double cpu = (monitor.serverCpuMillis() - cpuBefore) / payments;
    double[] millis = waits.stream().mapToDouble(Double::doubleValue).sorted().toArray();
    Shop.require("charges", payments, millis.length);
    return List.of(monitor.countBuffers() / payments, cpu, millis[millis.length / 2], p99(millis));
  }

  /** Fails unless each scan costs the same after generated jobs as after real ones. */
  private List<Double> checkGenerator() throws Exception {
    int jobs = scaled(500);
    holdSnapshot();
    monitor.execute(History.REMOVE_DEAD_JOBS);
    startWorkers(1, Workload.PAYMENT);
    placeOrders(List.of(openCheckout(), openCheckout()), 5, jobs);
    monitor.awaitPayments();
    endTrial();
    double[] real = History.SCANS.stream().mapToDouble(monitor::countBuffersOfScan).toArray();
    monitor.execute(History.REMOVE_DEAD_JOBS);
    monitor.execute(History.deadJobs(jobs, 5));
    double[] generated = History.SCANS.stream().mapToDouble(monitor::countBuffersOfScan).toArray();
    for (int i = 0; i < real.length; i++) {
      // The last page of the table and that of the index are partly filled.
      if (Math.abs(generated[i] - real[i]) > Math.max(2, 0.1 * real[i])) {
        throw new IllegalStateException(
            "History.SCANS read %s buffers after real jobs, but %s after generated ones; correct History.deadJobs"
                .formatted(Arrays.toString(real), Arrays.toString(generated)));
      }
    }
    return List.of(Arrays.stream(real).sum(), Arrays.stream(generated).sum());
  }

  private List<Double> aged() throws Exception {
    startWorkers(1, Workload.PAYMENT);
    Checkout checkout = openCheckout();
    int payments = scaled(1_500);
    monitor.checkpoint();
    monitor.resetStatements();
    String start = monitor.walPosition();
    placeOrders(checkout, 150, payments);
    monitor.awaitPayments();
    return List.of(monitor.walBytesSince(start) / 1_000 / payments);
  }

  /** Returns the cost of each statement since the last trial began to count, as CSV. */
  String profile() {
    return monitor.profile(1);
  }

  private record Checkout(Shop shop, JobQueue queue) {}

  private Checkout openCheckout() throws SQLException {
    Shop shop = shop(Workload.PAYMENT, scenario.kind == Scenario.Kind.CHECKOUT ? WEB_POOL_SIZE : 4);
    return new Checkout(shop, contender.open(shop));
  }

  /**
   * Places orders at random times, which are the same for every contender. Returns the sorted
   * durations in milliseconds. They start at the planned time, so they include any queueing.
   */
  private double[] placeOrders(Checkout checkout, int perSecond, int count) throws Exception {
    return placeOrders(List.of(checkout), perSecond, count);
  }

  /** Places the orders through several instances of the application in turn. */
  private double[] placeOrders(List<Checkout> instances, int perSecond, int count)
      throws Exception {
    SplittableRandom random = new SplittableRandom(trials);
    double[] offsets = random.doubles(count, 0, 1e9 * count / perSecond).sorted().toArray();
    ExecutorService requests = Executors.newFixedThreadPool(WEB_POOL_SIZE);
    try {
      List<Future<Double>> durations = new ArrayList<>();
      long start = System.nanoTime();
      for (double offset : offsets) {
        long plannedAt = start + (long) offset;
        int order = orders++;
        placedAt.put(order, plannedAt);
        Checkout checkout = instances.get(order % instances.size());
        Shop.sleepUntil(plannedAt);
        durations.add(
            requests.submit(() -> {
              checkout.shop.placeOrder(checkout.queue, order);
              return (System.nanoTime() - plannedAt) / 1e6;
            }));
      }
      double[] millis = new double[count];
      for (int i = 0; i < count; i++) {
        millis[i] = durations.get(i).get(5, TimeUnit.MINUTES);
      }
      return Arrays.stream(millis).sorted().toArray();
    } finally {
      requests.shutdown();
    }
  }

  private void startWorkers(int count, Workload workload) throws SQLException {
    for (int i = 0; i < count; i++) {
      opened.push(contender.startWorker(shop(workload, WORKER_POOL_SIZE)));
    }
  }

  private Shop shop(Workload workload, int poolSize) throws SQLException {
    HikariDataSource pool = Database.pool(url, poolSize);
    opened.push(pool);
    Shop shop = new Shop(Pools.of(pool), workload, 0);
    shop.startMeasurement();
    return shop;
  }

  private void endTrial() throws Exception {
    while (!opened.isEmpty()) {
      opened.pop().close();
    }
  }

  private int scaled(int count) {
    return Math.max(10, (int) Math.round(count * scale));
  }

  @Override
  public void close() throws SQLException {
    try (database;
        monitor) {
      reader.close();
    }
  }
}
