package dev.handofffence.benchmarks;

import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.function.Function;
import java.util.stream.IntStream;

/**
 * Measures the delay from the commit of an order to its charge, with the default settings of every
 * library. The load is light, so the libraries run side by side, each in a database of its own.
 */
final class PeerDelay implements AutoCloseable {

  static final String KEY = "delay";
  static final Section SECTION = new Section(KEY);

  private static final int POOL_SIZE = 10;
  private static final int PAYMENTS_PER_SECOND = 5;
  private static final int WARM_UP_PAYMENTS = 300;

  /** They arrive within a minute, which is a multiple of every library's polling interval. */
  private static final int PAYMENTS = 300;

  /** A row of the table. */
  enum Entrant {
    FENCE(Library.FENCE.title, Contender.FENCE::open),
    DB_SCHEDULER(Contender.DEFAULT_DB_SCHEDULER.title, Contender.DEFAULT_DB_SCHEDULER::open),
    WOKEN_DB_SCHEDULER("db-scheduler, woken in its own process", DbSchedulerQueue.Woken::new),
    OUTBOX(Library.OUTBOX.title, shop -> new OutboxQueue(shop, Settings.DEFAULT)),
    JOBRUNR(Library.JOBRUNR.title, shop -> new JobRunrQueue(shop, Settings.DEFAULT)),
    DBOS(Library.DBOS.title, shop -> new DbosQueue(shop, Settings.DEFAULT));

    private final String title;

    @SuppressWarnings("ImmutableEnumChecker") // the functions have no state
    private final Function<Shop, JobQueue> open;

    Entrant(String title, Function<Shop, JobQueue> open) {
      this.title = title;
      this.open = open;
    }
  }

  /** One library with its database and a running worker. */
  private record Lane(
      Shop shop,
      JobQueue queue,
      Monitor monitor,
      AtomicLongArray committedAt,
      AtomicLongArray chargedAt) {}

  private final Deque<AutoCloseable> opened = new ArrayDeque<>();
  private final Map<Entrant, Lane> lanes = new EnumMap<>(Entrant.class);
  private final int warmUp;
  private final int payments;

  private PeerDelay(double scale) {
    this.warmUp = Math.max(10, (int) Math.round(WARM_UP_PAYMENTS * scale));
    this.payments = Math.max(10, (int) Math.round(PAYMENTS * scale));
  }

  /** Runs one round, and replaces the scenario's section of the page. */
  static void run(double scale, Path page) throws Exception {
    double load = ManagementFactory.getOperatingSystemMXBean().getSystemLoadAverage();
    try (var server = PeerThroughput.startServer();
        var benchmark = new PeerDelay(scale)) {
      for (Entrant entrant : Entrant.values()) {
        benchmark.start(entrant, server.jdbcUrl("postgres", "postgres"));
      }
      String markdown =
          table(benchmark.measure())
              + ScenarioRun.footer(KEY, 1, scale, load, ScenarioRun.version(server));
      System.out.println(markdown);
      ScenarioRun.write(page, SECTION, markdown);
    }
  }

  private void start(Entrant entrant, String serverUrl) throws Exception {
    Database database = open(new Database(serverUrl));
    database.create();
    Monitor monitor = open(new Monitor(database));
    Shop shop =
        new Shop(Pools.of(open(Database.pool(database.url(), POOL_SIZE))), Workload.PAYMENT, 0);
    var committedAt = new AtomicLongArray(warmUp + payments);
    var chargedAt = new AtomicLongArray(warmUp + payments);
    shop.onCommit(order -> committedAt.set(order, System.nanoTime()));
    shop.onCharge(order -> chargedAt.set(order, System.nanoTime()));
    shop.startMeasurement();
    JobQueue queue = entrant.open.apply(shop);
    open(queue.startWorker());
    lanes.put(entrant, new Lane(shop, queue, monitor, committedAt, chargedAt));
  }

  /** Returns the sorted delays in milliseconds. */
  private Map<Entrant, double[]> measure() throws Exception {
    placeOrders(0, warmUp, 10 * PAYMENTS_PER_SECOND);
    placeOrders(warmUp, payments, PAYMENTS_PER_SECOND);
    Map<Entrant, double[]> delays = new EnumMap<>(Entrant.class);
    lanes.forEach((entrant, lane) -> {
      lane.shop.verify(warmUp + payments);
      delays.put(
          entrant,
          IntStream.range(warmUp, warmUp + payments)
              .mapToDouble(i -> (lane.chargedAt.get(i) - lane.committedAt.get(i)) / 1e6)
              .sorted()
              .toArray());
    });
    return delays;
  }

  /**
   * Places orders at random times, and waits until they are paid. Every library gets the same
   * times, but shifted, so that the libraries do not compete for the CPU at every order.
   */
  private void placeOrders(int first, int count, int perSecond) throws Exception {
    double[] offsets =
        new SplittableRandom(1).doubles(count, 0, 1e9 * count / perSecond).sorted().toArray();
    ExecutorService threads = Executors.newCachedThreadPool();
    try {
      List<Future<?>> customers = new ArrayList<>();
      long now = System.nanoTime();
      for (Lane lane : lanes.values()) {
        long start = now + TimeUnit.MILLISECONDS.toNanos(47L * customers.size());
        customers.add(
            threads.submit(() -> {
              for (int i = 0; i < count; i++) {
                Shop.sleepUntil(start + (long) offsets[i]);
                lane.queue.checkout(lane.shop, first + i);
              }
              return null;
            }));
      }
      for (Future<?> customer : customers) {
        customer.get();
      }
    } finally {
      threads.shutdownNow();
    }
    for (Lane lane : lanes.values()) {
      lane.monitor.awaitPayments();
      lane.monitor.awaitNoRows(lane.queue.unfinishedJobs());
    }
  }

  static String table(Map<Entrant, double[]> sortedDelays) {
    var table =
        new StringBuilder("| Library | Median delay (ms) | p99 (ms) |\n| --- | ---: | ---: |");
    sortedDelays.forEach((entrant, millis) ->
        table.append(
            Report.format(
                "\n| %s | %,.1f | %,.1f |",
                entrant.title, Report.median(millis), ScenarioTrials.p99(millis))));
    return table.toString();
  }

  private <T extends AutoCloseable> T open(T resource) {
    opened.push(resource);
    return resource;
  }

  @Override
  public void close() {
    while (!opened.isEmpty()) {
      try {
        opened.pop().close();
      } catch (Exception e) {
        throw new IllegalStateException(e);
      }
    }
  }
}
