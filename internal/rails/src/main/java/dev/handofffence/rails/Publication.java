package dev.handofffence.rails;

import java.io.IOException;
import java.nio.file.Path;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.util.List;

/**
 * A version of the library that is published locally for a rail's consumer projects.
 *
 * @param source where it was built
 * @param repository where it was published
 */
record Publication(Path source, Repository repository) {

  private static final DateTimeFormatter STAMP = DateTimeFormatter.ofPattern("yyyyMMddHHmmss");

  /** Publishes the source tree to an empty repository under a unique version. */
  static Publication publish(RailRun run, Versions versions) throws IOException {
    String base = versions.get("revision").replace("-SNAPSHOT", "");
    String stamp = STAMP.format(ZonedDateTime.now(ZoneOffset.UTC));
    return publish(run, "source", "repository", base + "-packed." + stamp);
  }

  /** Builds a copy of the source tree and publishes it under the given version. */
  static Publication publish(
      RailRun run, String sourceFolder, String repositoryFolder, String version)
      throws IOException {
    Console.print("  version " + version);
    Path source = run.copySource(sourceFolder);
    Repository repository = new Repository(run.path(repositoryFolder), version);
    run.maven("publish " + sourceFolder, source, arguments(repository));
    run.addArtifacts(repository.artifacts());
    repository.requirePublishedModules();
    return new Publication(source, repository);
  }

  private static List<String> arguments(Repository repository) {
    return List.of(
        "deploy",
        "-Prelease",
        "-Dmaven.test.skip",
        "-Drevision=" + repository.version(),
        // Reserved domain (RFC 2606), because this version is only published locally.
        "-Drelease.url=https://handoff-fence.invalid",
        "-Drelease.scm=https://handoff-fence.invalid/handoff-fence.git",
        "-Drelease.developer=A rail",
        "-DaltDeploymentRepository=packed::" + repository.folder().toUri(),
        "-pl",
        ":" + String.join(",:", Published.LIBRARIES) + ",:" + Published.BOM,
        "-am");
  }
}
