package dev.handofffence.rails;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/**
 * Runs a sample application and the library's fast tests with exactly the oldest supported versions
 * of jOOQ, Flyway and the PostgreSQL JDBC driver.
 */
record OldestRail(Versions versions) implements Rail {

  private static final List<String> DEPENDENCIES =
      List.of("jooq", "jooq.codegen", "flyway", "postgresql");

  /**
   * The Surefire pattern of the tests to run. It omits the packages for which these versions are
   * irrelevant.
   */
  private static final String TESTS =
      "*Test,!**/architecture/*,!**/documents/*,!**/model/*,!**/crash/*,!**/codegen/*"
          + ",!SqlSnapshotTest" // the oldest jOOQ formats SQL differently
          + ",!ApplicationCallbackTest"; // the oldest Flyway does not scan db.callback

  /**
   * The JUnit tag of the tests that use the driver's {@code autosave} option. They are excluded,
   * because the library rejects that option on the oldest driver.
   */
  private static final String UNSUPPORTED_TAG = "autosave";

  @Override
  public String name() {
    return "oldest";
  }

  @Override
  public void run(RailRun run) throws IOException {
    Publication publication = Publication.of(run, versions, Consumers.MODULES);
    List<String> arguments = new ArrayList<>(List.of("-DexcludedGroups=slow"));
    DEPENDENCIES.forEach(name -> arguments.add("-D" + name + ".version=" + oldest(name)));
    new Consumers(run, publication, versions)
        .application("oldest versions", true, arguments.toArray(String[]::new));
    test(run);
    Conditions.everyServer(run, "driver", Pattern.quote(oldest("postgresql")));
  }

  private void test(RailRun run) throws IOException {
    Path source = run.copySource("tested");
    useOldestVersions(source.resolve("pom.xml"));
    List<String> arguments = new ArrayList<>(arguments(run));
    arguments.addAll(Image.of(versions).selectIfPossible(run));
    run.test("test with the oldest versions", source, arguments);
  }

  private static List<String> arguments(RailRun run) {
    return List.of(
        "test",
        "-Dtest=" + TESTS,
        "-Dsurefire.failIfNoSpecifiedTests=false",
        "-Dfence.test.excludedGroups=slow,nightly,scale," + UNSUPPORTED_TAG,
        "-Dfence.facts=" + run.serverFactsDirectory(),
        "-pl",
        "fence-core",
        "-am");
  }

  /** Edits the POM, because a command-line property would also change Spring Boot's BOM. */
  private void useOldestVersions(Path pom) throws IOException {
    String text = Files.readString(pom);
    for (String name : DEPENDENCIES) {
      String element = "<" + name + ".version>";
      if (!text.contains(element)) {
        throw new RailException("the parent POM has no property " + element);
      }
      text = text.replaceFirst(Pattern.quote(element) + "[^<]+", element + oldest(name));
    }
    Files.writeString(pom, text);
  }

  private String oldest(String dependency) {
    return versions.get(dependency + ".oldest.version");
  }
}
