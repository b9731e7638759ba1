package dev.handofffence.rails;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;

/**
 * The prerequisites of steps, which throw {@link MissingPrerequisiteException}, and their
 * postconditions, which throw {@link RailException}.
 */
final class Conditions {

  private Conditions() {}

  /** Returns the first {@linkplain Jdk#installed() installed} JDK that is new enough. */
  static Jdk requireJdk(int minVersion) throws IOException {
    return Jdk.installed().stream()
        .filter(jdk -> jdk.version().feature() >= minVersion)
        .findFirst()
        .orElseThrow(
            () ->
                new MissingPrerequisiteException(
                    "JDK " + minVersion + " or newer in FENCE_NEWER_JDK"));
  }

  /** Requires that the program is on the PATH and succeeds when it is called with the argument. */
  static void requireProgram(String name, String argument) {
    if (!succeeds(name, argument)) {
      throw new MissingPrerequisiteException("the program '" + name + "' on the PATH");
    }
  }

  static void requireBrowser() {
    if (Stream.of("chromium", "chromium-browser", "google-chrome")
        .noneMatch(name -> succeeds(name, "--version"))) {
      throw new MissingPrerequisiteException("Chromium or Google Chrome on the PATH");
    }
  }

  /** Requires an installation with the replication tools, which the embedded server lacks. */
  static void requirePostgres() {
    String folder = System.getenv().getOrDefault("FENCE_PG_BIN", "");
    if (!Stream.of("initdb", "pg_basebackup")
        .allMatch(name -> succeeds(Path.of(folder, name).toString(), "--version"))) {
      throw new MissingPrerequisiteException(
          "PostgreSQL 17 or newer on the PATH or in FENCE_PG_BIN");
    }
  }

  /**
   * Requires the right to mount a disk. Root also needs a user namespace, in which it starts
   * Patroni.
   */
  static void requirePrivileges() {
    if (!("root".equals(System.getProperty("user.name"))
        ? succeeds("unshare", "-U", "true")
        : succeeds("sudo", "-n", "true"))) {
      throw new MissingPrerequisiteException(
          "a user with passwordless sudo, or root with user namespaces");
    }
  }

  private static boolean succeeds(String program, String... arguments) {
    return Processes.output(Path.of("."), program, arguments) != null;
  }

  /**
   * Requires that no test was skipped, except for PostfixTest, which only root can run. The report
   * names it.
   */
  static void noneSkipped(RailRun run) {
    if (run.skippedTests().stream().anyMatch(test -> !test.equals("PostfixTest"))) {
      throw new RailException("required tests were skipped");
    }
  }

  /**
   * Checks a property, such as the version, of every PostgreSQL server that the tests used. Its
   * value must match the regular expression {@code pattern}. The tests write these properties to
   * files as they run. The check also fails if there is no such file.
   */
  static void everyServer(RailRun run, String property, String pattern) {
    require(run.servers(), property, pattern);
  }

  /** Like {@link #everyServer}, but ignores servers dedicated to one test. */
  static void everySharedServer(RailRun run, String property, String pattern) {
    require(
        run.servers().stream().filter(server -> !"one test".equals(server.get("users"))).toList(),
        property,
        pattern);
  }

  private static void require(List<Map<String, String>> servers, String property, String pattern) {
    if (servers.isEmpty()) {
      throw new RailException("no test recorded which PostgreSQL server it used");
    }
    for (Map<String, String> server : servers) {
      String value = Objects.toString(server.get(property));
      if (!value.matches(pattern)) {
        throw new RailException("a server's " + property + " is " + value + ", not " + pattern);
      }
    }
  }
}
