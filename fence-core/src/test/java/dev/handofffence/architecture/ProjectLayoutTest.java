package dev.handofffence.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.testing.SourceFiles;
import java.nio.file.Files;
import java.nio.file.Path;
import javax.xml.parsers.DocumentBuilderFactory;
import javax.xml.xpath.XPathFactory;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Keeps the top-level layout and the libraries that the project's design prescribes. */
class ProjectLayoutTest {

  private static final Path REPOSITORY = Path.of("..");

  @Test
  void readmeAndMigrations_areAtTheTopLevel() {
    assertThat(REPOSITORY.resolve("README.md")).isNotEmptyFile();
    assertThat(REPOSITORY.resolve("db/migrations")).isDirectoryContaining("glob:**V1__*.sql");
  }

  @ParameterizedTest
  @ValueSource(strings = {"fence-generated", "fence-core", "consumer-it"})
  void module_isAtTheTopLevelAndInTheDefaultBuild(String module) throws Exception {
    assertHas("pom.xml", "/project/modules[module='%s']".formatted(module));
    assertHas(module + "/pom.xml", "/project[artifactId='%s']".formatted(module));
  }

  @ParameterizedTest
  @CsvSource({
    "fence-generated, org.jooq, jooq",
    "fence-core, dev.handofffence, fence-generated",
    "fence-core, org.jooq, jooq",
    "fence-core, org.postgresql, postgresql",
    "fence-core, org.flywaydb, flyway-database-postgresql",
    "consumer-it, org.flywaydb, flyway-database-postgresql",
    "consumer-it, dev.handofffence, fence-core",
    "consumer-it, org.junit.jupiter, junit-jupiter",
    "internal/test-support, org.testcontainers, testcontainers-postgresql"
  })
  void module_usesTheLibrary(String module, String group, String artifact) throws Exception {
    assertHas(
        module + "/pom.xml",
        "/project/dependencies/dependency[groupId='%s' and artifactId='%s']"
            .formatted(group, artifact));
  }

  @Test
  void types_areGeneratedFromTheMigrationsByJooqsPluginInItsDefaultPhase() throws Exception {
    assertHas(
        "fence-generated/pom.xml",
        "/project/build/plugins/plugin[artifactId='jooq-codegen-maven']"
            + "//execution[goals/goal='generate' and not(phase)]");
    assertHas(
        "fence-generated/src/codegen/jooq.xml", "//property[value='filesystem:../db/migrations']");
  }

  @Test
  void modulesThatImportFlyway_declareIt() throws Exception {
    for (Path source : SourceFiles.in(REPOSITORY, ".java")) {
      if (Files.readString(source).contains("\nimport org.flywaydb.core.")) {
        Path module = source;
        while (!Files.exists(module.resolve("pom.xml"))) {
          module = module.resolve("..").normalize();
        }
        assertHas(
            REPOSITORY.relativize(module) + "/pom.xml",
            "/project/dependencies/dependency[artifactId='flyway-core']");
      }
    }
  }

  /** The profile recognizes the directory by a file, so renaming that would turn it off. */
  @Test
  void example_generatesItsTypesInItsOwnDirectory() throws Exception {
    String file = "src/main/java/dev/handofffence/shop/Shop.java";

    assertThat(REPOSITORY.resolve("consumer-it").resolve(file)).exists();
    assertHas(
        "consumer-it/pom.xml",
        "//profile[.//exists='${user.dir}/%s' and .//types.phase='generate-sources']"
            .formatted(file));
  }

  /** jOOQ changes the case of names in the default locale, and a Turkish capital i has a dot. */
  @Test
  void generatedNames_doNotDependOnTheLocale() {
    assertThat(REPOSITORY.resolve(".mvn/jvm.config")).content().contains("-Duser.language=en");
  }

  @ParameterizedTest
  @ValueSource(strings = {"modules/fence-postgres", "modules/fence-codegen"})
  void generator_isCompiledByGenerateSources(String module) throws Exception {
    assertHas(
        module + "/pom.xml", "//execution[id='default-compile' and phase='generate-sources']");
  }

  private static void assertHas(String file, String path) throws Exception {
    var document =
        DocumentBuilderFactory.newInstance()
            .newDocumentBuilder()
            .parse(REPOSITORY.resolve(file).toFile());
    assertThat(
            XPathFactory.newInstance().newXPath().evaluateExpression(path, document, Boolean.class))
        .as("%s has %s", file, path)
        .isTrue();
  }
}
