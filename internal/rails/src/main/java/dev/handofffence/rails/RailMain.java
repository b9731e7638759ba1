package dev.handofffence.rails;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/** Runs one rail and exits with status 0 if it passes. */
public final class RailMain {

  private RailMain() {}

  /** Runs the rail named by the first argument. */
  public static void main(String[] arguments) {
    System.exit(run(arguments[0]));
  }

  private static int run(String name) {
    try {
      return run(Rails.named(name));
    } catch (RailException | IOException e) {
      Console.print(String.valueOf(e.getMessage()));
      return 1;
    }
  }

  private static int run(Rail rail) throws IOException {
    Path root = Path.of(System.getProperty("rail.root")).toAbsolutePath().normalize();
    List<String> commonArguments =
        Stream.of(System.getProperty("rail.args", "").split(" "))
            .filter(s -> !s.isEmpty())
            .toList();
    MavenLauncher maven =
        new MavenLauncher(Path.of(System.getProperty("rail.maven")), commonArguments);
    Console.print("rail " + rail.name());
    RailRun run = new RailRun(rail.name(), root, maven);
    return runAndReport(rail, run);
  }

  /** Runs the rail, records its outcome and returns the exit code. */
  static int runAndReport(Rail rail, RailRun run) throws IOException {
    try {
      rail.run(run);
    } catch (RailException | IOException e) {
      run.failed(String.valueOf(e.getMessage()));
      Console.print("rail " + rail.name() + " FAILED: " + e.getMessage());
      return 1;
    } catch (RuntimeException | Error e) {
      run.failed(e.toString());
      throw e;
    }
    run.passed();
    Console.print("rail " + rail.name() + " passed: " + run.report());
    run.deviations().forEach(deviation -> Console.print("  " + deviation));
    return 0;
  }
}
