package dev.handofffence.rails;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/** Launches the builds of one step, which share a time limit. */
final class MavenLauncher {

  private final Path program;
  private final List<String> commonArguments;
  private final Duration limit;
  private final long started = System.nanoTime();
  private final Map<String, String> environment = new LinkedHashMap<>();

  MavenLauncher(Path program, List<String> commonArguments) {
    this(program, commonArguments, Duration.ofHours(2));
  }

  MavenLauncher(Path program, List<String> commonArguments, Duration limit) {
    this.program = program;
    this.commonArguments = List.copyOf(commonArguments);
    this.limit = limit;
    setVariable("JAVA_HOME", System.getProperty("java.home"));
    // EncapsulationCheck expects compiler messages in English.
    setVariable(
        "MAVEN_OPTS", System.getenv().getOrDefault("MAVEN_OPTS", "") + " -Duser.language=en");
  }

  List<String> commonArguments() {
    return commonArguments;
  }

  /** Returns the seed that the randomized tests use. */
  static String seed() {
    return System.getenv().getOrDefault("FENCE_TEST_SEED", "1");
  }

  /** Sets an environment variable for later builds. */
  void setVariable(String name, String value) {
    environment.put(name, value);
  }

  /**
   * Runs a build, writes its output to a log and returns its exit code.
   *
   * @throws RailException if the time limit is reached, after stopping all processes of the build
   */
  int run(Path directory, List<String> arguments, Path log) throws IOException {
    List<String> command =
        new ArrayList<>(List.of(program.toString(), "-B", "-V", "-ntp", "-Dstyle.color=never"));
    command.addAll(commonArguments);
    command.addAll(arguments);
    ProcessBuilder builder =
        new ProcessBuilder(command)
            .directory(directory.toFile())
            .redirectErrorStream(true)
            .redirectOutput(log.toFile());
    builder.environment().putAll(environment);
    builder.environment().remove("FENCE_TEST_JDBC_URL"); // the tests start their own servers
    Process build = builder.start();
    try {
      build.getOutputStream().close();
      if (!build.waitFor(limit.toNanos() - (System.nanoTime() - started), TimeUnit.NANOSECONDS)) {
        throw new RailException("exceeded the limit of " + limit.toMinutes() + " minutes");
      }
      return build.exitValue();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new RailException("interrupted");
    } finally {
      Processes.stopTree(build);
    }
  }

  /** Describes the machine and tools for the report. */
  Map<String, String> system() {
    Map<String, String> system = new LinkedHashMap<>();
    system.put("java", System.getProperty("java.vm.version"));
    system.put("maven", Versions.read().get("runner.maven"));
    system.put("os", System.getProperty("os.name") + ' ' + System.getProperty("os.arch"));
    system.put("processors", Integer.toString(Runtime.getRuntime().availableProcessors()));
    return system;
  }
}
