package dev.handofffence.rails;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * A step of a rail that verifies that the build detects incompatible API changes. An earlier step
 * has published a version of the library to a local Maven repository. That version is the baseline.
 * This class builds the library twice and compares each build with that baseline. The first build
 * uses the unchanged source and must pass. The second lacks one public method and must fail.
 */
record ApiBaseline(RailRun run, Publication publication) {

  /**
   * The version of the two builds. If it were equal to the published version, Maven would compare
   * each build with itself.
   */
  private static final String NEXT_VERSION = "0.1.1";

  /** The source file that declares {@link #METHOD}. */
  private static final String SOURCE_FILE =
      "fence-core/src/main/java/dev/handofffence/Problem.java";

  /**
   * The method that the second build removes from the API by making it package-private. The library
   * still compiles after that change.
   */
  private static final String METHOD = "URI docs()";

  private static final String EXPECTED_ERROR = "binary incompatible changes found";

  /**
   * Runs both builds. This modifies the source files in {@code publication.source()}, so no later
   * step of the rail may use them.
   */
  void compare() throws IOException {
    run.maven("api, unchanged", publication.source(), arguments());
    removeMethod();
    String step = "api without a method";
    boolean passes = run.tryMaven(step, publication.source(), arguments()) == 0;
    if (passes || !Files.readString(run.log(step)).contains(EXPECTED_ERROR)) {
      throw new RailException(step + " was not reported as incompatible");
    }
  }

  private void removeMethod() throws IOException {
    Path file = publication.source().resolve(SOURCE_FILE);
    String text = Files.readString(file);
    String changed = text.replace("public " + METHOD, METHOD);
    if (changed.equals(text)) {
      throw new RailException("nothing to remove: " + METHOD + " is not in " + SOURCE_FILE);
    }
    Files.writeString(file, changed);
  }

  private List<String> arguments() {
    return List.of(
        "verify",
        "-Dapi.baseline=" + publication.repository().version(),
        "-Drevision=" + NEXT_VERSION,
        "-Dmaven.test.skip",
        "-Dmaven.repo.local=" + publication.repository().folder(),
        "-pl",
        "fence-core",
        "-am");
  }
}
