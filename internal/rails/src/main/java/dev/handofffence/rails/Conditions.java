package dev.handofffence.rails;

import java.util.List;
import java.util.Map;
import java.util.Objects;

/** Preconditions and postconditions of rails. Each throws {@link RailException} on failure. */
final class Conditions {

  private Conditions() {}

  static void requireJdk(int minVersion) {
    int actual = Runtime.version().feature();
    if (actual < minVersion) {
      throw new RailException(
          "needs JDK " + minVersion + " or newer in JAVA_HOME; this is " + actual);
    }
  }

  /** Requires that the program is on the PATH and succeeds when it is called with the argument. */
  static void requireProgram(String name, String argument) {
    if (Processes.output(java.nio.file.Path.of("."), name, argument) == null) {
      throw new RailException("needs the program '" + name + "' on the PATH");
    }
  }

  /** Requires at least one test and no failures. */
  static void allPassed(RailRun run) {
    TestCounts tests = run.tests();
    if (tests.run() == 0 || tests.failed() + tests.errors() > 0) {
      throw new RailException("not every test passed: " + tests);
    }
  }

  static void noneSkipped(RailRun run) {
    if (run.tests().skipped() > 0) {
      throw new RailException("tests were skipped: " + run.tests());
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
