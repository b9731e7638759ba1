package dev.handofffence.rails;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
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

  /** The Maven arguments that add sources, Javadoc, SBOMs and the POM metadata of a release. */
  private static final List<String> RELEASE =
      List.of(
          "-Prelease",
          // Placeholder URLs are enough, because this version is only published locally.
          "-Drelease.url=https://handoff-fence.invalid",
          "-Drelease.scm=https://handoff-fence.invalid/handoff-fence.git",
          "-Drelease.developer=A rail");

  /** Publishes a complete release to an empty repository under a unique version. */
  static Publication release(RailRun run, Versions versions) throws IOException {
    return release(run, "source", "repository", uniqueVersion(versions));
  }

  /** Publishes a complete release under the given version, and checks its artifacts. */
  static Publication release(
      RailRun run, String sourceFolder, String repositoryFolder, String version)
      throws IOException {
    List<String> modules = new ArrayList<>(Published.LIBRARIES);
    modules.add(Published.BOM);
    Repository repository = new Repository(run.path(repositoryFolder), version);
    Publication publication = publish(run, sourceFolder, repository, modules, RELEASE);
    publication.requireRelease();
    return publication;
  }

  /**
   * Publishes only the jars and POMs of the given modules and their dependencies. That is much
   * faster than a release.
   */
  static Publication of(RailRun run, Versions versions, List<String> modules) throws IOException {
    Repository repository = new Repository(run.path("repository"), uniqueVersion(versions));
    return publish(run, "source", repository, modules, List.of());
  }

  /** Requires that the repository holds a complete release and no other module of this project. */
  void requireRelease() throws IOException {
    repository.requirePublishedModules(Files.readString(source.resolve("LICENSE")));
  }

  private static String uniqueVersion(Versions versions) {
    String base = versions.get("revision").replace("-SNAPSHOT", "");
    return base + "-packed." + TIMESTAMP_FORMAT.format(ZonedDateTime.now(ZoneOffset.UTC));
  }

  private static Publication publish(
      RailRun run,
      String sourceFolder,
      Repository repository,
      List<String> modules,
      List<String> extraArguments)
      throws IOException {
    Console.print("  version " + repository.version());
    Path source = run.copySource(sourceFolder);
    List<String> arguments =
        new ArrayList<>(
            List.of(
                "deploy",
                "-Dmaven.test.skip",
                "-Dmaven.install.skip",
                "-Drevision=" + repository.version(),
                "-DaltDeploymentRepository=packed::" + repository.folder().toUri(),
                "-pl",
                ":" + String.join(",:", modules),
                "-am"));
    arguments.addAll(extraArguments);
    run.maven("publish " + sourceFolder, source, arguments);
    run.addArtifacts(repository.artifacts());
    return new Publication(source, repository);
  }
}
