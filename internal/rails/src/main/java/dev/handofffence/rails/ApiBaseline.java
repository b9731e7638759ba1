package dev.handofffence.rails;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** Checks the API compatibility gate: an unchanged API passes and a removed method fails. */
record ApiBaseline(RailRun run, Publication publication) {

  /** Must differ from the published version, or Maven compares the build with itself. */
  private static final String NEXT_VERSION = "0.1.1";

  /** Declares a public method that can be hidden without breaking compilation. */
  private static final String CLASS = "fence-core/src/main/java/dev/handofffence/Problem.java";

  private static final String METHOD = "URI docs()";
  private static final String EXPECTED_ERROR = "binary incompatible changes found";

  /** Modifies the source copy, so this must be the last step that uses it. */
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
    Path file = publication.source().resolve(CLASS);
    String text = Files.readString(file);
    String changed = text.replace("public " + METHOD, METHOD);
    if (changed.equals(text)) {
      throw new RailException("nothing to remove: " + METHOD + " is not in " + CLASS);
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
