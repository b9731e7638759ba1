package dev.handofffence.rails;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** The program behind {@code .ci/check}. */
public final class RailMain {

  private RailMain() {}

  /**
   * Runs the steps. The arguments are a snapshot of the source, which is deleted afterward, the
   * mode, the steps' names separated by spaces, and any Maven options.
   */
  public static void main(String[] arguments) throws IOException {
    Thread main = Thread.currentThread();
    CompletableFuture<Boolean> finished = new CompletableFuture<>();
    // On a signal, the main thread stops the current build and prints the table.
    Runtime.getRuntime()
        .addShutdownHook(
            new Thread(
                () -> {
                  main.interrupt();
                  finished.completeOnTimeout(false, 1, TimeUnit.MINUTES).join();
                }));
    Path snapshot = Path.of(arguments[0]);
    int status = 1;
    try {
      List<String> options = List.of(arguments).subList(3, arguments.length);
      Checks checks = new Checks(Path.of("").toAbsolutePath(), new SourceTree(snapshot), options);
      status = run(checks, arguments[1], arguments[2]);
    } catch (RailException e) {
      Console.print(String.valueOf(e.getMessage()));
    } finally {
      Folders.delete(snapshot);
      finished.complete(true);
    }
    System.exit(status);
  }

  private static int run(Checks checks, String mode, String names) throws IOException {
    List<Rail> steps =
        names.isBlank()
            ? Rails.ALL
            : Stream.of(names.strip().split(" ")).map(Rails::named).toList();
    if (!mode.equals("--status")) {
      checks.run(steps, mode.equals("--again"));
    }
    Console.print(checks.table(Rails.ALL));
    return checks.allPassed(steps) ? 0 : 1;
  }
}
