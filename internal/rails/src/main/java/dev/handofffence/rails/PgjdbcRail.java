package dev.handofffence.rails;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;

/** Runs a consumer application and the library's tests on the oldest supported pgjdbc. */
record PgjdbcRail(Versions versions) implements Rail {

  /** Excludes tests that do not depend on the driver. */
  private static final String TESTS =
      "*Test,!**/architecture/*,!**/documents/*,!**/model/*,!**/crash/*";

  /** The tag of the autosave tests. The library rejects autosave on this driver version. */
  private static final String UNSUPPORTED_TAG = "autosave";

  @Override
  public String name() {
    return "pgjdbc";
  }

  @Override
  public void run(RailRun run) throws IOException {
    String driver = "-Dpostgresql.version=" + oldest();
    Publication publication = Publication.publish(run, versions);
    new Consumers(run, publication, versions).application("oldest pgjdbc", true, driver);
    test(run, driver);
    Conditions.allPassed(run);
    Conditions.everyServer(run, "driver", Pattern.quote(oldest()));
  }

  private void test(RailRun run, String driver) throws IOException {
    Path source = run.copySource("tested");
    try {
      run.maven("test with the oldest pgjdbc", source, arguments(run, driver));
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
        "-Dfence.facts=" + run.facts(),
        "-pl",
        "internal/test-support,fence-generated,fence-core");
  }

  private String oldest() {
    return versions.get("postgresql.oldest.version");
  }
}
