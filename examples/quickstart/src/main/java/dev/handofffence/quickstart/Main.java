package dev.handofffence.quickstart;

import dev.handofffence.postgres.LocalPostgres;
import java.io.IOException;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;

/** The entry point of {@code mvn -q -Pquickstart [-Dconsole]}. */
public final class Main {

  private Main() {}

  /**
   * Runs the demo on a temporary database.
   *
   * @param args unused
   */
  public static void main(String[] args) throws IOException {
    System.out.println("Starting a temporary PostgreSQL database ...");
    try (LocalPostgres server = startPostgres();
        Simulation simulation = new Simulation(server)) {
      tell(new Stories(simulation, System.out::println), Boolean.getBoolean("console"));
    }
  }

  static void tell(Stories stories, boolean readerDecides) throws IOException {
    stories.introduce();
    stories.killAfterTheCharge();
    stories.changeBeforeTheCheck();
    String order = stories.killBeforeTheRequest();
    if (readerDecides) {
      new ReadersDecision(stories, order).follow(nextEnter());
    } else {
      stories.playTheOperator(order);
    }
    stories.conclude();
  }

  /** Completes when the reader presses Enter, or at once if the standard input has ended. */
  private static Future<Integer> nextEnter() throws IOException {
    System.in.readNBytes(System.in.available()); // an impatient Enter during the stories
    FutureTask<Integer> enter = new FutureTask<>(System.in::read);
    Thread reader = new Thread(enter, "standard-input");
    reader.setDaemon(true);
    reader.start();
    return enter;
  }

  private static LocalPostgres startPostgres() {
    CompletableFuture<Boolean> started = new CompletableFuture<>();
    Thread main = Thread.currentThread();
    Runnable onExit =
        () -> {
          // Ctrl-C stops the worker and the database; the resulting failures are expected.
          main.setUncaughtExceptionHandler((thread, failure) -> {});
          // Wait for PostgreSQL to finish starting, so that it can be stopped.
          started.completeOnTimeout(false, 30, TimeUnit.SECONDS).join();
        };
    Runtime.getRuntime().addShutdownHook(new Thread(onExit));
    try {
      return LocalPostgres.launch(Map.of());
    } finally {
      started.complete(true);
    }
  }
}
