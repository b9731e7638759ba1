package dev.handofffence.benchmarks;

import java.nio.file.Path;
import java.util.Objects;

/** Runs a worker on a large backlog, in a separate JVM with a small heap. */
final class SmallHeap {

  private static final String MAX_HEAP = "-Xmx128m";

  private SmallHeap() {}

  /** Runs 1% of the backlog and returns a sentence for the report. Throws if the worker fails. */
  static String run(Database database, int backlog) throws Exception {
    int jobs = Math.max(1, backlog / 100);
    database.reset();
    try (var pool = Database.pool(database.url(), 2)) {
      Shop shop = new Shop(Pools.of(pool), Workload.PAYMENT, jobs);
      Trial.createBacklog(shop, new FenceQueue(shop), backlog);
    }
    var worker =
        new ProcessBuilder(
            Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            MAX_HEAP,
            "-XX:+ExitOnOutOfMemoryError",
            "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn",
            "-cp",
            System.getProperty("java.class.path"),
            SmallHeap.class.getName(),
            Integer.toString(jobs));
    worker.environment().put(Benchmarks.URL_VARIABLE, database.url());
    int exitCode = worker.inheritIO().start().waitFor();
    if (exitCode != 0) {
      throw new IllegalStateException(
          Report.format(
              "With %,d jobs waiting, the worker with %s exited with code %d",
              backlog, MAX_HEAP, exitCode));
    }
    return Report.format(
        "With %,d jobs waiting, a worker with `%s` completed %,d payments.",
        backlog, MAX_HEAP, jobs);
  }

  public static void main(String[] arguments) throws Exception {
    try (var pool =
        Database.pool(
            Objects.requireNonNull(System.getenv(Benchmarks.URL_VARIABLE)), Database.POOL_SIZE)) {
      Shop shop = new Shop(Pools.of(pool), Workload.PAYMENT, Integer.parseInt(arguments[0]));
      shop.startMeasurement();
      AutoCloseable worker = new FenceQueue(shop).startWorker();
      try (worker) {
        shop.awaitLastJob();
      }
    }
  }
}
