package dev.handofffence.benchmarks;

import com.zaxxer.hikari.HikariDataSource;
import dev.handofffence.testing.PostgresCluster;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.ToDoubleFunction;
import java.util.stream.IntStream;

/**
 * Runs the same load on one, two and three servers, and measures the CPU time of each. The load is
 * that of six databases with a store and a worker each, which are divided among the servers.
 */
final class ManyServers implements AutoCloseable {

  static final String KEY = "servers";
  static final Section SECTION = new Section(KEY);

  private static final int MAX_SERVERS = 3;
  private static final int DATABASES = 6;
  private static final int PAYMENTS_PER_SECOND = 150;
  private static final int POOL_SIZE = 10;

  /** The measured payments of each database, and those that prepare its statements before. */
  private static final int PAYMENTS = 200;

  private static final int WARM_UP_PAYMENTS = 75;

  /** The CPU time of each server in a trial, in milliseconds for each of its own payments. */
  record Result(List<Double> cpuMillis) {

    int servers() {
      return cpuMillis.size();
    }

    double busiestCores() {
      double highest = cpuMillis.stream().mapToDouble(Double::doubleValue).max().orElseThrow();
      return highest * PAYMENTS_PER_SECOND / servers() / 1000;
    }
  }

  private record Store(Shop shop, JobQueue queue, Monitor monitor) {}

  private final Deque<AutoCloseable> opened = new ArrayDeque<>();
  private final List<List<Database>> databasesOfServer = new ArrayList<>();
  private final double scale;

  private ManyServers(double scale) {
    this.scale = scale;
  }

  /** Runs all rounds, and replaces the scenario's section of the page. */
  static void run(int rounds, double scale, Path page) throws Exception {
    double load = ManagementFactory.getOperatingSystemMXBean().getSystemLoadAverage();
    try (var benchmark = new ManyServers(scale)) {
      String version = "";
      for (int number = 1; number <= MAX_SERVERS; number++) {
        version = ScenarioRun.version(benchmark.startServer(DATABASES / number));
      }
      benchmark.measure(MAX_SERVERS, 0); // warms up the JVM
      List<Result> results = new ArrayList<>();
      for (int round = 1; round <= rounds; round++) {
        for (int i = 0; i < MAX_SERVERS; i++) {
          Result result = benchmark.measure((round + i) % MAX_SERVERS + 1, round);
          System.out.printf("round %d  %s  %s%n", round, KEY, result.cpuMillis());
          results.add(result);
        }
      }
      String markdown = table(results) + ScenarioRun.footer(KEY, rounds, scale, load, version);
      System.out.println(markdown);
      ScenarioRun.write(page, SECTION, markdown);
    }
  }

  private PostgresCluster startServer(int databases) {
    PostgresCluster server = open(PostgresCluster.startPrimary(ScenarioRun.SETTINGS));
    List<Database> own = new ArrayList<>();
    while (own.size() < databases) {
      Database database = new Database(server.jdbcUrl("postgres", "postgres"));
      database.create();
      own.add(database);
    }
    databasesOfServer.add(own);
    return server;
  }

  private Result measure(int servers, int round) throws Exception {
    int databasesOnEach = DATABASES / servers;
    int warmUp = scaled(WARM_UP_PAYMENTS);
    int payments = scaled(PAYMENTS);
    int alreadyOpen = opened.size();
    try {
      List<Store> stores = new ArrayList<>();
      List<Monitor> monitors = new ArrayList<>();
      for (List<Database> databases : databasesOfServer.subList(0, servers)) {
        for (Database database : databases.subList(0, databasesOnEach)) {
          stores.add(startStore(database));
        }
        monitors.add(stores.getLast().monitor());
      }
      placeOrders(stores, 0, warmUp, round);
      double[] before = monitors.stream().mapToDouble(Monitor::serverCpuMillis).toArray();
      placeOrders(stores, warmUp, payments, round);
      List<Double> cpuMillis =
          IntStream.range(0, servers)
              .mapToObj(i ->
                  (monitors.get(i).serverCpuMillis() - before[i]) / (databasesOnEach * payments))
              .toList();
      stores.forEach(store -> store.shop().verify(warmUp + payments));
      return new Result(cpuMillis);
    } finally {
      closeDownTo(alreadyOpen);
    }
  }

  private Store startStore(Database database) throws Exception {
    database.reset();
    HikariDataSource pool = open(Database.pool(database.url(), POOL_SIZE));
    Shop shop = new Shop(Pools.of(pool), Workload.PAYMENT, 0);
    shop.startMeasurement();
    opened.push(Contender.FENCE.startWorker(shop));
    return new Store(shop, Contender.FENCE.open(shop), open(new Monitor(database)));
  }

  /** Places orders in the stores in turn, at random times, and waits until they are paid. */
  private static void placeOrders(List<Store> stores, int first, int countInEach, int seed)
      throws Exception {
    int count = countInEach * stores.size();
    double[] offsets =
        new SplittableRandom(seed)
            .doubles(count, 0, 1e9 * count / PAYMENTS_PER_SECOND)
            .sorted()
            .toArray();
    ExecutorService requests = Executors.newFixedThreadPool(2 * DATABASES);
    try {
      List<Future<?>> checkouts = new ArrayList<>();
      long start = System.nanoTime();
      for (int i = 0; i < count; i++) {
        Store store = stores.get(i % stores.size());
        int order = first + i / stores.size();
        Shop.sleepUntil(start + (long) offsets[i]);
        checkouts.add(requests.submit(() -> store.shop().placeOrder(store.queue(), order)));
      }
      for (Future<?> checkout : checkouts) {
        checkout.get(5, TimeUnit.MINUTES);
      }
    } finally {
      requests.shutdown();
    }
    for (Store store : stores) {
      store.monitor().awaitPayments();
    }
  }

  /** Formats the medians of all rounds. */
  static String table(List<Result> results) {
    var table =
        new StringBuilder(
            """
            | Servers | Databases on each | Server 1 CPU (ms/payment) | Server 2 | Server 3 | Cores used on the busiest server |
            | ---: | ---: | ---: | ---: | ---: | ---: |\
            """);
    for (int servers = 1; servers <= MAX_SERVERS; servers++) {
      table.append(Report.format("\n| %d | %d |", servers, DATABASES / servers));
      for (int i = 0; i < servers; i++) {
        int server = i;
        table.append(median(results, servers, result -> result.cpuMillis().get(server)));
      }
      table.append(" |".repeat(MAX_SERVERS - servers));
      table.append(median(results, servers, Result::busiestCores));
    }
    return table.toString();
  }

  private static String median(List<Result> results, int servers, ToDoubleFunction<Result> figure) {
    double[] values =
        results.stream().filter(each -> each.servers() == servers).mapToDouble(figure).toArray();
    return Report.format(" %.2f |", Report.median(values));
  }

  private int scaled(int count) {
    return Math.max(5, (int) Math.round(count * scale));
  }

  private <T extends AutoCloseable> T open(T resource) {
    opened.push(resource);
    return resource;
  }

  private void closeDownTo(int size) {
    while (opened.size() > size) {
      try {
        opened.pop().close();
      } catch (Exception e) {
        throw new IllegalStateException("Failed to end the trial", e);
      }
    }
  }

  @Override
  public void close() {
    closeDownTo(0);
  }
}
