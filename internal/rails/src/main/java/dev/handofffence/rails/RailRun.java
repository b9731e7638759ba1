package dev.handofffence.rails;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * One execution of a rail. It provides a working directory, runs Maven builds, and collects their
 * results in a {@link RailReport}.
 */
final class RailRun {

  private final String rail;
  private final Path root;
  private final Path folder;
  private final MavenLauncher maven;
  private final ReportFile file;
  private final String started = Instant.now().toString();
  private final List<RailReport.Run> runs = new ArrayList<>();
  private final List<RailReport.Artifact> artifacts = new ArrayList<>();
  private final Set<String> options = new LinkedHashSet<>();
  private final Set<String> deviations = new LinkedHashSet<>();
  private final SourceTree.Identity source;
  private List<Map<String, String>> servers = List.of();
  private TestCounts tests = TestCounts.NONE;

  /**
   * Writes an initial report, which marks the rail as unfinished ({@code pending}), and clears the
   * working directory.
   */
  RailRun(String rail, Path root, MavenLauncher maven) throws IOException {
    this.rail = rail;
    this.root = root;
    this.maven = maven;
    this.folder = root.resolve("target/rails").resolve(rail);
    this.file = new ReportFile(root.resolve("target/evidence"), rail);
    this.source = new SourceTree(root).identity();
    if (!maven.commonArguments().isEmpty()) {
      addOption("-Drail.args='" + String.join(" ", maven.commonArguments()) + "'");
    }
    write(RailReport.Outcome.PENDING, null);
    Folders.delete(folder);
    Files.createDirectories(folder);
  }

  /** Returns a path in the working directory. */
  Path path(String name) {
    return folder.resolve(name);
  }

  /** Copies the source tree into the working directory and returns the copy's path. */
  Path copySource(String name) throws IOException {
    Path copy = path(name);
    new SourceTree(root).copyTo(copy);
    return copy;
  }

  /** Sets an environment variable for later builds. */
  void setVariable(String name, String value) {
    maven.setVariable(name, value);
  }

  /** Makes the tests of later builds start their own PostgreSQL server. */
  void ignoreExternalServer() {
    setVariable("FENCE_TEST_JDBC_URL", "");
  }

  /** Adds an option to the reported command that repeats this run. */
  void addOption(String option) {
    options.add(option);
  }

  /** Reports that this run differs from the one that a release requires. */
  void addDeviation(String deviation) {
    deviations.add(deviation);
  }

  List<String> deviations() {
    return List.copyOf(deviations);
  }

  /** Runs Maven and fails the rail on a nonzero exit code. */
  void maven(String step, Path directory, List<String> arguments) {
    if (tryMaven(step, directory, arguments) != 0) {
      Console.tail(log(step));
      throw new RailException(step + " failed, see " + root.relativize(log(step)));
    }
  }

  /** Runs Maven and returns its exit code. */
  int tryMaven(String step, Path directory, List<String> arguments) {
    Console.begin(step);
    Instant begin = Instant.now();
    int exit = maven.run(directory, arguments, log(step));
    long seconds = Duration.between(begin, Instant.now()).toSeconds();
    Console.end(exit, seconds);
    String command = "mvn " + String.join(" ", arguments);
    runs.add(new RailReport.Run(command.replace(root.toString(), "."), exit, seconds));
    return exit;
  }

  /** Returns the path of a step's log file. */
  Path log(String step) {
    return path(step.replaceAll("[^\\w.]+", "-") + ".log");
  }

  /**
   * Returns the directory in which each test JVM records the properties of its PostgreSQL server.
   */
  Path serverFactsDirectory() {
    return path("facts");
  }

  /** Collects test counts and server properties from a finished build. */
  void collectResults(Path project) throws IOException {
    tests = tests.plus(TestCounts.sumReports(project));
    servers = ServerFacts.in(serverFactsDirectory());
  }

  /** Adds the names and checksums of the files to the report. */
  void addArtifacts(Path... files) throws IOException {
    for (Path artifact : Arrays.stream(files).sorted().toList()) {
      artifacts.add(
          new RailReport.Artifact(artifact.getFileName().toString(), Sha256.of(artifact)));
    }
  }

  TestCounts tests() {
    return tests;
  }

  List<Map<String, String>> servers() {
    return servers;
  }

  /**
   * Records that the rail passed and creates a marker file. The Maven build that started the rail
   * fails if that file is missing.
   */
  void passed() throws IOException {
    write(RailReport.Outcome.PASSED, null);
    Files.createFile(path("passed"));
  }

  void failed(String reason) {
    try {
      write(RailReport.Outcome.FAILED, reason);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns the report path relative to the repository root. */
  Path report() {
    return root.relativize(file.path());
  }

  private void write(RailReport.Outcome outcome, @Nullable String failure) throws IOException {
    String finished = outcome == RailReport.Outcome.PENDING ? null : Instant.now().toString();
    file.write(
        new RailReport(
            rail,
            outcome,
            failure,
            deviations(),
            started,
            finished,
            ("mvn -q -pl internal/rails -Drail=" + rail + ' ' + String.join(" ", options)).strip(),
            source,
            maven.system(),
            runs,
            artifacts,
            servers,
            tests));
  }
}
