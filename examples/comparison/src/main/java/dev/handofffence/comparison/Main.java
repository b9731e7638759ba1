package dev.handofffence.comparison;

import dev.handofffence.console.ConsoleServer;
import dev.handofffence.console.ConsoleUser;
import dev.handofffence.console.FenceConsole;
import dev.handofffence.testing.PostgresServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.time.Duration;
import java.util.EnumSet;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** The entry point of {@code mvn -q -Pquickstart [-Dconsole]}. */
public final class Main {

  private Main() {}

  /**
   * Runs the quickstart demo on a temporary database.
   *
   * @param args unused
   */
  public static void main(String[] args) throws IOException {
    CompletableFuture<Boolean> started = new CompletableFuture<>();
    Thread main = Thread.currentThread();
    main.setUncaughtExceptionHandler((thread, failure) -> explain(failure));
    Runtime.getRuntime()
        .addShutdownHook(
            new Thread(
                () -> {
                  // Ctrl-C stops the workers and the database; the resulting failures are expected.
                  main.setUncaughtExceptionHandler((thread, failure) -> {});
                  // Wait for PostgreSQL to finish starting, so that it can be stopped.
                  started.completeOnTimeout(false, 30, TimeUnit.SECONDS).join();
                }));
    System.out.println("Starting a temporary PostgreSQL database ...");
    PostgresServer server;
    try {
      server = PostgresServer.startForDemo();
    } finally {
      started.complete(true);
    }
    run(server);
  }

  private static void run(PostgresServer server) throws IOException {
    try (Progress progress =
            new Progress(step -> System.out.println("   ... " + step), Duration.ofSeconds(10));
        Harness harness = new Harness(server, Quickstart.LIBRARIES, progress)) {
      new FirstPayments(harness, System.out::println).show();
      new Quickstart(harness, System.out::println).showFaults();
      if (Boolean.getBoolean("console")) {
        try (ConsoleServer console = serveConsole(harness)) {
          System.out.println("\nConsole: " + jobsPage(console) + "\nPress Enter to exit.");
          System.in.read();
        }
      } else {
        System.out.println(
            "\nTo run the demo again and resolve those payments in the web console:");
        System.out.println("   mvn -q -Pquickstart -Dconsole");
      }
    }
  }

  private static void explain(Throwable failure) {
    failure.printStackTrace();
    if (failure instanceof GaveUpException) {
      System.err.println("\n" + failure.getMessage());
      System.err.println(Quickstart.ADVICE);
      System.err.println("To see the workers' logs, set the environment variable WORKER_LOG=warn.");
    }
  }

  static ConsoleServer serveConsole(Harness harness) throws IOException {
    ConsoleUser user = ConsoleUser.of("you", EnumSet.allOf(ConsoleUser.Permission.class));
    return ConsoleServer.start(
        FenceConsole.of(harness.dataSource()),
        new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
        "",
        headers -> Optional.of(user));
  }

  static URI jobsPage(ConsoleServer console) {
    return URI.create("http://localhost:" + console.address().getPort() + "/work");
  }
}
