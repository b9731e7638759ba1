package dev.handofffence.rails;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/**
 * Publishes a unique version to an empty repository and runs docs/getting-started.md and
 * docs/spring.md against it.
 */
record GettingStartedRail(Versions versions) implements Rail {

  @Override
  public String name() {
    return "getting-started";
  }

  @Override
  public void run(RailRun run) throws IOException {
    Conditions.requireProgram("psql", "--version");
    Conditions.requireProgram("curl", "--version");
    Publication publication = Publication.publish(run, versions);
    Path source = publication.source();
    Repository repository = publication.repository();
    try {
      run.maven("run the tutorials", source, tutorialArguments(run, repository));
    } finally {
      run.collectResults(source);
    }
    repository.requirePublishedModules();
    Conditions.allPassed(run);
    Conditions.noneSkipped(run);
  }

  /** Runs only the tutorial tests and installs nothing. */
  private static List<String> tutorialArguments(RailRun run, Repository repository) {
    return List.of(
        "install",
        "-T1", // the tutorials need modules on which consumer-it does not depend
        "-Pgetting-started",
        "-Dmaven.install.skip",
        "-Drevision=" + repository.version(),
        "-Dfence.rail.version=" + repository.version(),
        "-Dfence.rail.repository=" + repository.folder(),
        "-Dfence.facts=" + run.facts(),
        "-pl",
        "consumer-it",
        "-am");
  }
}
