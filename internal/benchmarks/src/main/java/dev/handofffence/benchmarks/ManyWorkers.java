package dev.handofffence.benchmarks;

import dev.handofffence.worker.Worker;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * Measures the cost of many workers competing for few jobs. The result is the number of times that
 * the SQL statement for claiming jobs is executed, divided by the number of jobs.
 */
final class ManyWorkers {

  private static final int WORKERS = 20;
  private static final int CONCURRENCY = 4;
  private static final int JOBS_PER_SECOND = 10;

  private ManyWorkers() {}

  /** Runs the benchmark and returns a sentence for the report. */
  static String run(Database database, int jobs) throws Exception {
    database.reset();
    try (var pool = Database.pool(database.url(), 3 * WORKERS);
        var monitor = new Monitor(database)) {
      Shop shop = new Shop(Pools.of(pool), Workload.PAYMENT, jobs);
      shop.createOrders(jobs);
      shop.startMeasurement();
      List<Worker> workers =
          Stream.generate(() -> new FenceQueue(shop).startWorker(CONCURRENCY))
              .limit(WORKERS)
              .toList();
      try {
        FenceQueue producer = new FenceQueue(shop);
        monitor.resetStatements();
        long start = System.nanoTime();
        for (int order = 0; order < jobs; order++) {
          TimeUnit.NANOSECONDS.sleep(
              start + TimeUnit.SECONDS.toNanos(order) / JOBS_PER_SECOND - System.nanoTime());
          producer.enqueueAll(List.of(order));
        }
        monitor.awaitNoRows(FenceQueue.UNFINISHED_JOBS);
        shop.verify(jobs);
        return Report.format(
            "%d workers ran %d payments arriving at %d per second with %.1f claim statements per job.",
            WORKERS,
            jobs,
            JOBS_PER_SECOND,
            monitor.countStatements("%insert into durable.permit %") / jobs);
      } finally {
        workers.forEach(Worker::close);
      }
    }
  }
}
