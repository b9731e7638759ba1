package dev.handofffence.rails;

import java.util.List;
import java.util.Map;
import java.util.Objects;

/** Preconditions and postconditions of rails. Each throws {@link RailException} on failure. */
final class Conditions {

  private Conditions() {}

  static void requireJdk(int feature) {
    int actual = Runtime.version().feature();
    if (actual < feature) {
      throw new RailException("needs JDK " + feature + " or newer in JAVA_HOME; this is " + actual);
    }
  }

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

  /** Requires at least one server, and a matching property on every server. */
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
      throw new RailException("no test recorded its server");
    }
    for (Map<String, String> server : servers) {
      String value = Objects.toString(server.get(property));
      if (!value.matches(pattern)) {
        throw new RailException("a server's " + property + " is " + value + ", not " + pattern);
      }
    }
  }
}
