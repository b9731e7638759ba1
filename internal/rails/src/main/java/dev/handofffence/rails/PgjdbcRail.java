package dev.handofffence.rails;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/**
 * Runs a sample application and the library's tests with the oldest supported PostgreSQL JDBC
 * driver (pgjdbc).
 */
record PgjdbcRail(Versions versions) implements Rail {

  /**
   * The Surefire pattern of the tests to run. It omits the packages for which the driver version is
   * irrelevant.
   */
  private static final String TESTS =
      "*Test,!**/architecture/*,!**/documents/*,!**/model/*,!**/crash/*";

  /**
   * The JUnit tag of the tests that use the driver's {@code autosave} option. They are excluded,
   * because the library rejects that option on the oldest driver.
   */
  private static final String UNSUPPORTED_TAG = "autosave";

  @Override
  public String name() {
    return "pgjdbc";
  }

  @Override
  public void run(RailRun run) throws IOException {
    String driver = "-Dpostgresql.version=" + oldest();
    Publication publication = Publication.of(run, versions, Consumers.MODULES);
    new Consumers(run, publication, versions).application("oldest pgjdbc", true, driver);
    test(run, driver);
    Conditions.allPassed(run);
    Conditions.everyServer(run, "driver", Pattern.quote(oldest()));
  }

  private void test(RailRun run, String driver) throws IOException {
    Path source = run.copySource("tested");
    List<String> arguments = new ArrayList<>(arguments(run, driver));
    arguments.addAll(Image.of(versions).selectIfPossible(run));
    try {
      run.maven("test with the oldest pgjdbc", source, arguments);
    } finally {
      run.collectResults(source);
    }
  }

  private static List<String> arguments(RailRun run, String driver) {
    return List.of(
        "test",
        driver,
        "-Dtest=" + TESTS,
        "-Dsurefire.failIfNoSpecifiedTests=false",
        "-Dfence.test.excludedGroups=scale," + UNSUPPORTED_TAG,
        "-Dfence.facts=" + run.serverFactsDirectory(),
        "-pl",
        "internal/test-support,fence-generated,fence-core");
  }

  private String oldest() {
    return versions.get("postgresql.oldest.version");
  }
}
