package dev.handofffence.benchmarks;

import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** Measures the elapsed time from an open pool to the first charge, in a new JVM. */
final class Startup {

  private Startup() {}

  /** Returns the figures of {@link Scenario#STARTUP}. */
  static List<Double> measure(Contender contender, String url, int order) throws Exception {
    var builder =
        new ProcessBuilder(
            Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn",
            "-cp",
            System.getProperty("java.class.path"),
            Startup.class.getName(),
            contender.name(),
            Integer.toString(order));
    builder.environment().put(Benchmarks.URL_VARIABLE, url);
    Process application = builder.redirectError(ProcessBuilder.Redirect.INHERIT).start();
    try {
      if (!application.waitFor(5, TimeUnit.MINUTES) || application.exitValue() != 0) {
        throw new IllegalStateException(contender.title + " did not make its first charge");
      }
      String output =
          new String(application.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
      return Stream.of(output.strip().split(" ", -1)).map(Double::valueOf).toList();
    } finally {
      application.destroyForcibly();
    }
  }

  public static void main(String[] arguments) throws Exception {
    String url = Objects.requireNonNull(System.getenv(Benchmarks.URL_VARIABLE));
    try (var pool = Database.pool(url, 10)) {
      long poolOpened = System.nanoTime();
      Shop shop = new Shop(Pools.of(pool), Workload.PAYMENT, 0); // runs the first jOOQ query
      shop.startMeasurement();
      CountDownLatch charge = new CountDownLatch(1);
      shop.onCharge(order -> charge.countDown());
      long jooqStarted = System.nanoTime();

      // The order comes first, so that no worker has to wait for its second poll.
      JobQueue queue = Contender.valueOf(arguments[0]).open(shop);
      shop.placeOrder(queue, Integer.parseInt(arguments[1]));
      AutoCloseable worker = queue.startWorker();
      try (worker) {
        Shop.await(charge);
        long charged = System.nanoTime();
        System.out.println((charged - jooqStarted) / 1e6 + " " + (jooqStarted - poolOpened) / 1e6);
      }
    }
  }
}
