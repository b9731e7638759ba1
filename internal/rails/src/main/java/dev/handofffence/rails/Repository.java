package dev.handofffence.rails;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;

/**
 * A directory that serves as a Maven repository for one version of the library. A rail's sample
 * applications use the directory as their local repository.
 */
record Repository(Path folder, String version) {

  private static final String GROUP = "dev/handofffence";

  private static final List<String> ARTIFACT_SUFFIXES =
      List.of(".pom", ".jar", "-sources.jar", "-javadoc.jar", "-cyclonedx.json");

  private static final String LICENSE = "META-INF/LICENSE";

  /** Returns the files of the published version. */
  Path[] artifacts() throws IOException {
    return Folders.files(folder.resolve(GROUP), this::isArtifact).toArray(Path[]::new);
  }

  private boolean isArtifact(Path file) {
    String path = file.toString().replace('\\', '/');
    return path.contains('/' + version + '/') && path.matches(".*\\.(pom|jar|json)");
  }

  /**
   * Verifies that the repository contains the modules in {@link Published} and no other module of
   * this project. Each must have all its artifacts and a valid POM, and every jar must contain the
   * license.
   *
   * @param license the text of the project's license
   */
  void requirePublishedModules(String license) throws IOException {
    Set<String> expected = new TreeSet<>(Published.LIBRARIES);
    expected.add(Published.BOM);
    Set<String> modules = modules();
    if (!modules.equals(expected)) {
      throw new RailException("expected the modules " + expected + ", but found " + modules);
    }
    for (String library : Published.LIBRARIES) {
      ARTIFACT_SUFFIXES.forEach(suffix -> require(file(library, suffix)));
      new PublishedPom(file(library, ".pom")).validate();
    }
    require(file("fence-cli", "-all.jar"));
    new PublishedPom(file(Published.BOM, ".pom")).validate();
    for (Path artifact : artifacts()) {
      if (artifact.toString().endsWith(".jar")) {
        requireLicense(artifact, license);
      }
    }
  }

  /** The executable jar appends the licenses of its dependencies, so only the start is compared. */
  private static void requireLicense(Path file, String license) throws IOException {
    try (ZipFile jar = new ZipFile(file.toFile())) {
      ZipEntry entry = jar.getEntry(LICENSE);
      if (entry == null
          || !new String(jar.getInputStream(entry).readAllBytes(), StandardCharsets.UTF_8)
              .startsWith(license)) {
        throw new RailException(file.getFileName() + " lacks the project's license in " + LICENSE);
      }
    }
  }

  private Set<String> modules() throws IOException {
    try (Stream<Path> modules = Files.list(folder.resolve(GROUP))) {
      return new TreeSet<>(modules.map(module -> module.getFileName().toString()).toList());
    }
  }

  private Path file(String module, String suffix) {
    return folder
        .resolve(GROUP)
        .resolve(module)
        .resolve(version)
        .resolve(module + '-' + version + suffix);
  }

  private static void require(Path file) {
    if (!Files.exists(file)) {
      throw new RailException("not published: " + file.getFileName());
    }
  }
}
