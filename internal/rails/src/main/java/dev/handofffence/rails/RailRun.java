package dev.handofffence.rails;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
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
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * One execution of a rail. It provides a working directory, runs Maven builds, and collects their
 * results in a {@link RailReport}.
 */
final class RailRun {

  /** The lines with which Maven reports the failures that it was told to ignore. */
  private static final Pattern FAILURE =
      Pattern.compile(
          "(?m)^\\[INFO] BUILD FAILURE|^\\[ERROR] .*(There are test failures|There was a timeout|SurefireBooterForkException|Tests run:)");

  private final String rail;
  private final SourceTree tree;
  private final Path root;
  private final Path folder;
  private final MavenLauncher maven;
  private final ReportFile file;
  private final String started = Instant.now().toString();
  private final List<RailReport.Run> runs = new ArrayList<>();
  private final List<RailReport.Artifact> artifacts = new ArrayList<>();
  private final List<String> failures = new ArrayList<>();
  private final Set<String> skippedTests = new TreeSet<>();
  private final Set<String> deviations = new LinkedHashSet<>();
  private final SourceTree.Identity source;
  private List<Map<String, String>> servers = List.of();
  private TestCounts tests = TestCounts.NONE;
  private @Nullable String jdk;

  /**
   * Writes an initial report, which marks the rail as unfinished ({@code pending}), and clears the
   * working directory.
   */
  RailRun(String rail, Path root, SourceTree tree, MavenLauncher maven) throws IOException {
    this.rail = rail;
    this.root = root;
    this.maven = maven;
    this.folder = root.resolve("target/rails").resolve(rail);
    this.file = new ReportFile(root, rail);
    this.tree = tree;
    this.source = tree.identity();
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
    tree.copyTo(copy);
    return copy;
  }

  /** Sets an environment variable for later builds. */
  void setVariable(String name, String value) {
    maven.setVariable(name, value);
  }

  /** Runs later builds on the JDK, and names its version in the report. */
  void useJdk(Jdk selected) {
    maven.setVariable("JAVA_HOME", selected.home().toString());
    jdk = selected.version().toString();
  }

  /** Reports that this run differs from the one that a release requires. */
  void addDeviation(String deviation) {
    deviations.add(deviation);
  }

  /**
   * Builds as many modules as possible. After a failure, the rail continues but can no longer pass.
   */
  void buildAll(String step, Path directory, List<String> arguments) throws IOException {
    List<String> all = new ArrayList<>(arguments);
    all.addAll(List.of("--fail-never", "-Dmaven.test.failure.ignore"));
    int exit = tryMaven(step, directory, all);
    String output = Files.readString(log(step), StandardCharsets.ISO_8859_1);
    if (exit != 0 || !output.contains("[INFO] BUILD SUCCESS") || FAILURE.matcher(output).find()) {
      Console.tail(log(step));
      failures.add(step + " failed, see " + root.relativize(log(step)));
    }
  }

  /** Like {@link #buildAll}, and also requires that at least one test runs and none fails. */
  void test(String step, Path project, List<String> arguments) throws IOException {
    int before = tests.run() - tests.skipped();
    try {
      buildAll(step, project, arguments);
    } finally {
      collectResults(project);
    }
    if (tests.run() - tests.skipped() == before) {
      failures.add(step + " ran no tests");
    }
  }

  /** Runs Maven and fails the rail on a nonzero exit code. */
  void maven(String step, Path directory, List<String> arguments) throws IOException {
    if (tryMaven(step, directory, arguments) != 0) {
      Console.tail(log(step));
      throw new RailException(step + " failed, see " + root.relativize(log(step)));
    }
  }

  /** Runs Maven and returns its exit code. */
  int tryMaven(String step, Path directory, List<String> arguments) throws IOException {
    Console.print("  " + step + ": " + root.relativize(log(step)));
    Instant begin = Instant.now();
    int exit = maven.run(directory, arguments, log(step));
    long seconds = Duration.between(begin, Instant.now()).toSeconds();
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
    skippedTests.addAll(TestCounts.classes(project, counts -> counts.skipped() > 0));
    List<String> failed =
        TestCounts.classes(project, counts -> counts.failed() + counts.errors() > 0);
    if (!failed.isEmpty()) {
      failures.add("tests failed in " + String.join(", ", failed));
    }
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

  List<String> skippedTests() {
    return List.copyOf(skippedTests);
  }

  /** Runs the rail, and records and returns its outcome. */
  RailReport.Outcome execute(Rail body) throws IOException {
    try {
      body.run(this);
      Conditions.noneSkipped(this);
    } catch (MissingPrerequisiteException e) {
      write(RailReport.Outcome.SKIPPED, e.getMessage());
      return RailReport.Outcome.SKIPPED;
    } catch (RailException e) {
      failures.add(String.valueOf(e.getMessage()));
    } catch (IOException | RuntimeException e) {
      failures.add(e.toString());
    }
    RailReport.Outcome outcome =
        failures.isEmpty() ? RailReport.Outcome.PASSED : RailReport.Outcome.FAILED;
    write(outcome, failures.isEmpty() ? null : String.join("; ", failures));
    return outcome;
  }

  private void write(RailReport.Outcome outcome, @Nullable String failure) throws IOException {
    String finished = outcome == RailReport.Outcome.PENDING ? null : Instant.now().toString();
    file.write(
        new RailReport(
            rail,
            outcome,
            failure,
            List.copyOf(deviations),
            started,
            finished,
            (".ci/check " + rail + ' ' + String.join(" ", maven.commonArguments())).strip(),
            MavenLauncher.seed(),
            maven.commonArguments(),
            source,
            maven.system(),
            jdk,
            runs,
            artifacts,
            servers,
            tests,
            skippedTests()));
  }
}
