package dev.handofffence.rails;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * Builds and tests sample applications (consumers) against a locally published version of the
 * library. Like real applications, they get the library from a Maven repository.
 */
final class Consumers {

  /** The published modules that the sample applications use. */
  static final List<String> MODULES =
      List.of("fence-codegen", "fence-core", "fence-test", Published.BOM);

  /** Is deleted from each copy of {@code consumer-it}, because it reads {@code db/migrations}. */
  private static final String REPOSITORY_TEST =
      "src/test/java/dev/handofffence/shop/LiquibaseTest.java";

  private final RailRun run;
  private final Image image;
  private final Path application;
  private final Path templates;
  private final List<String> arguments = new ArrayList<>();

  Consumers(RailRun run, Publication publication, Versions versions) {
    Path source = publication.source();
    Repository repository = publication.repository();
    this.run = run;
    this.image = Image.of(versions);
    this.application = source.resolve("consumer-it");
    this.templates = source.resolve("internal/rails/src/packed");
    arguments.addAll(versions.asArguments());
    arguments.add("-Dmaven.repo.local=" + repository.folder());
    arguments.add("-Dfence.version=" + repository.version());
    // The tests start PostgreSQL with the test-support module, which is not published.
    // Its jar does not depend on the library, so it can come straight from the build.
    String testSupport =
        "internal/test-support/target/test-support-" + repository.version() + ".jar";
    arguments.add("-Dtest-support.jar=" + source.resolve(testSupport));
    arguments.addAll(image.selectIfPossible(run));
    arguments.add("-Dfence.facts=" + run.serverFactsDirectory());
  }

  /**
   * Builds and tests a copy of the {@code consumer-it} sample application.
   *
   * @param modular whether to use the module path
   * @param extraArguments additional Maven arguments, which override the defaults
   */
  void application(String name, boolean modular, String... extraArguments) throws IOException {
    Path project = run.path(name.replaceAll("\\W+", "-"));
    Folders.copy(application.resolve("src"), project.resolve("src"));
    Folders.copy(templates.resolve("application"), project);
    Files.delete(project.resolve(REPOSITORY_TEST));
    if (!modular) {
      Files.delete(project.resolve("src/main/java/module-info.java"));
    }
    List<String> all = new ArrayList<>(List.of("-Dfence.modular=" + modular));
    all.addAll(List.of(extraArguments));
    verify("consumer " + name, project, all.toArray(String[]::new));
  }

  /** Builds and tests an application that has no jOOQ in its code. */
  void plain() throws IOException {
    Path project = run.path("plain");
    Folders.copy(templates.resolve("plain"), project);
    verify("consumer plain", project);
  }

  private void verify(String step, Path project, String... extraArguments) throws IOException {
    run.test(step, project, arguments("verify", extraArguments));
    if (Image.isUsable()) {
      image.requireUsed(run);
    }
  }

  /** Returns the directory of the consumer project templates. */
  Path templates() {
    return templates;
  }

  List<String> arguments(String goal, String... extraArguments) {
    return Stream.of(Stream.of(goal), arguments.stream(), Stream.of(extraArguments))
        .flatMap(part -> part)
        .toList();
  }
}
