package dev.handofffence.benchmarks;

import java.lang.management.ManagementFactory;
import java.lang.management.MemoryPoolMXBean;
import java.lang.management.MemoryType;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;

/** Measures one workload on one library, starting from empty tables. */
final class Trial {

  private static final int PRODUCERS = 8;
  private static final int BATCH_SIZE = 500;

  /**
   * The memory pools that count toward peak heap usage. The eden space is excluded, because it
   * always fills up to its configured size.
   */
  private static final List<MemoryPoolMXBean> HEAP_POOLS =
      ManagementFactory.getMemoryPoolMXBeans().stream()
          .filter(pool -> pool.getType() == MemoryType.HEAP && !pool.getName().contains("Eden"))
          .toList();

  private Trial() {}

  static Sample run(Database database, Pools pools, Workload workload, Library library, int jobs)
      throws Exception {
    database.reset();
    try (var monitor = new Monitor(database);
        var shop = new Shop(pools, workload, jobs)) {
      JobQueue queue = library.open(shop);
      if (workload != Workload.ENQUEUE) {
        createBacklog(shop, queue, jobs);
      }
      System.gc();
      AutoCloseable worker = workload == Workload.ENQUEUE ? () -> {} : queue.startWorker();
      AutoCloseable producers = startProducers(shop, queue, jobs);
      Sample sample;
      try (worker;
          producers) {
        sample = measure(shop, queue, monitor, jobs);
      }
      shop.verify(jobs);
      if (workload == Workload.ENQUEUE) {
        Shop.require("stored jobs", jobs, queue.size());
      }
      return sample;
    }
  }

  /** Starts the threads that place orders during the measurement, if the workload has any. */
  private static AutoCloseable startProducers(Shop shop, JobQueue queue, int jobs) {
    return shop.workload == Workload.ENQUEUE
        ? inParallel(PRODUCERS, orders(0, jobs), order -> shop.placeOrderNow(queue, order))
        : () -> {};
  }

  private static Sample measure(Shop shop, JobQueue queue, Monitor monitor, int jobs)
      throws InterruptedException {
    shop.awaitFirstJob();
    awaitIdleJvm();
    HEAP_POOLS.forEach(MemoryPoolMXBean::resetPeakUsage);
    monitor.resetStatements();
    double serverCpu = monitor.serverCpuMillis();
    double jvmCpu = Monitor.cpuMillis(ProcessHandle.current());
    long start = System.nanoTime();
    shop.startMeasurement();
    shop.awaitLastJob();
    if (shop.workload != Workload.ENQUEUE) {
      monitor.awaitNoRows(queue.unfinishedJobs());
    }
    double seconds = (System.nanoTime() - start) / 1e9;
    jvmCpu = Monitor.cpuMillis(ProcessHandle.current()) - jvmCpu;
    serverCpu = monitor.serverCpuMillis() - serverCpu;
    double statements = monitor.countStatements("%");
    if (statements == 0) {
      throw new IllegalStateException("No statement was counted. Check pg_stat_statements.track.");
    }
    return new Sample(
        jobs / seconds,
        shop.p99Millis(),
        jvmCpu / jobs,
        serverCpu / jobs,
        statements / jobs,
        HEAP_POOLS.stream().mapToLong(pool -> pool.getPeakUsage().getUsed()).sum() / 1e6,
        monitor.profile(jobs));
  }

  /**
   * Waits up to two seconds for the JVM's CPU usage to drop to 20% of a core, so that JIT
   * compilation of the startup code is not measured.
   */
  private static void awaitIdleJvm() throws InterruptedException {
    for (int i = 0; i < 20; i++) {
      double before = Monitor.cpuMillis(ProcessHandle.current());
      Thread.sleep(100);
      if (Monitor.cpuMillis(ProcessHandle.current()) - before <= 20) {
        return;
      }
    }
  }

  static void createBacklog(Shop shop, JobQueue queue, int jobs) {
    shop.createOrders(jobs);
    for (int from = 0; from < jobs; from += BATCH_SIZE) {
      queue.enqueueAll(orders(from, Math.min(jobs, from + BATCH_SIZE)));
    }
  }

  /**
   * Starts an action for each order. Closing the returned object waits up to one minute for the
   * actions to finish.
   */
  static AutoCloseable inParallel(int threads, List<Integer> orders, IntConsumer action) {
    ExecutorService executor = Executors.newFixedThreadPool(threads);
    orders.forEach(order -> executor.execute(() -> action.accept(order)));
    return () -> {
      executor.shutdown();
      executor.awaitTermination(1, TimeUnit.MINUTES);
    };
  }

  private static List<Integer> orders(int from, int to) {
    return IntStream.range(from, to).boxed().toList();
  }
}
