package dev.handofffence.rails;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * A step of a rail that verifies that the build detects incompatible API changes. An earlier step
 * has published a version of the library to a local Maven repository. That version is the baseline.
 * This class builds the library three times and compares each build with that baseline. The
 * unchanged source must pass as a patch release. Without one public method, it must fail as a patch
 * release, and pass as the first release that allows incompatible changes.
 */
record ApiBaseline(RailRun run, Publication publication) {

  /** The source file that declares {@link #METHOD}. */
  private static final String SOURCE_FILE =
      "fence-core/src/main/java/dev/handofffence/Problem.java";

  /**
   * The method that the later builds remove from the API by making it package-private. The library
   * still compiles after that change.
   */
  private static final String METHOD = "URI docs()";

  private static final String EXPECTED_ERROR = "binary incompatible changes found";

  /**
   * Runs the builds. This modifies the source files in {@code publication.source()}, so no later
   * step of the rail may use them.
   */
  void compare() throws IOException {
    String[] baseline = publication.repository().version().split("[.-]", -1);
    int major = Integer.parseInt(baseline[0]);
    int minor = Integer.parseInt(baseline[1]);
    String patch = major + "." + minor + "." + (Integer.parseInt(baseline[2]) + 1);
    String breaking = major == 0 ? "0." + (minor + 1) + ".0" : (major + 1) + ".0.0";

    run.maven("api unchanged in " + patch, publication.source(), arguments(patch));
    removeMethod();
    String step = "api break in " + patch;
    boolean passes = run.tryMaven(step, publication.source(), arguments(patch)) == 0;
    if (passes || !Files.readString(run.log(step)).contains(EXPECTED_ERROR)) {
      throw new RailException(step + " was not reported as incompatible");
    }
    run.maven("api break in " + breaking, publication.source(), arguments(breaking));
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

  private List<String> arguments(String version) {
    return List.of(
        "verify",
        "-Dapi.baseline=" + publication.repository().version(),
        "-Drevision=" + version,
        "-Dmaven.test.skip",
        "-Dmaven.repo.local=" + publication.repository().folder(),
        "-pl",
        "fence-core",
        "-am");
  }
}
