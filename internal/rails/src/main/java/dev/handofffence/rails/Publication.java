package dev.handofffence.rails;

import java.io.IOException;
import java.nio.file.Path;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.util.List;

/**
 * A version of the library that is published locally for the sample applications that a rail
 * builds.
 *
 * @param source the copy of the source tree in which the version was built
 * @param repository the Maven repository that holds the version
 */
record Publication(Path source, Repository repository) {

  private static final DateTimeFormatter TIMESTAMP_FORMAT =
      DateTimeFormatter.ofPattern("yyyyMMddHHmmss");

  /** Publishes the source tree to an empty repository under a unique version. */
  static Publication publish(RailRun run, Versions versions) throws IOException {
    String base = versions.get("revision").replace("-SNAPSHOT", "");
    String timestamp = TIMESTAMP_FORMAT.format(ZonedDateTime.now(ZoneOffset.UTC));
    return publish(run, "source", "repository", base + "-packed." + timestamp);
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
        // Placeholder URLs are enough, because this version is only published locally.
        "-Drelease.url=https://handoff-fence.invalid",
        "-Drelease.scm=https://handoff-fence.invalid/handoff-fence.git",
        "-Drelease.developer=A rail",
        "-DaltDeploymentRepository=packed::" + repository.folder().toUri(),
        "-pl",
        ":" + String.join(",:", Published.LIBRARIES) + ",:" + Published.BOM,
        "-am");
  }
}
