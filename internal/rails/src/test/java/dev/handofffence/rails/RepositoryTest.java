package dev.handofffence.rails;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests validation of the published artifacts. */
class RepositoryTest {

  private static final String POM =
      """
      <project xmlns="http://maven.apache.org/POM/4.0.0">
        <name>n</name> <description>d</description> <url>u</url> <inceptionYear>y</inceptionYear>
        <licenses><license><name>l</name><url>u</url></license></licenses>
        <developers><developer><name>a</name></developer></developers>
        <scm>
          <url>u</url> <connection>scm:git:u</connection>
          <developerConnection>scm:git:u</developerConnection>
        </scm>
        %s
      </project>
      """;

  private static final String LICENSE = "The license";

  @TempDir private Path folder;
  private Repository repository;

  @BeforeEach
  void publish() throws IOException {
    repository = new Repository(folder, "1");
    for (String library : Published.LIBRARIES) {
      for (String suffix : new String[] {".jar", "-sources.jar", "-javadoc.jar"}) {
        writeJar(library, suffix, "META-INF/LICENSE", LICENSE);
      }
      write(library, ".pom", POM.formatted(""));
      write(library, "-cyclonedx.json", "{}");
    }
    writeJar("fence-cli", "-all.jar", "META-INF/LICENSE", LICENSE + "Other licenses");
    write(Published.BOM, ".pom", POM.formatted("<version>${project.version}</version>"));
  }

  @Test
  void completePublication_isAccepted() {
    assertThatCode(this::check).doesNotThrowAnyException();
  }

  @Test
  void missingSources_areNamedInTheError() throws IOException {
    Files.delete(file("fence-core", "-sources.jar"));

    assertThatThrownBy(this::check).hasMessageContaining("fence-core-1-sources.jar");
  }

  @Test
  void pomWithAParent_failsValidation() throws IOException {
    write("fence-core", ".pom", POM.formatted("<parent></parent>"));

    assertThatThrownBy(this::check).hasMessageContaining("fence-core-1.pom");
  }

  @Test
  void pomWithAnInheritedProperty_failsValidation() throws IOException {
    write(Published.BOM, ".pom", POM.formatted("<version>${revision}</version>"));

    assertThatThrownBy(this::check).hasMessageContaining("fence-bom-1.pom");
  }

  /** Removes the project URL, the SCM URL or the developer's name from the POM. */
  @ParameterizedTest
  @ValueSource(strings = {"<url>u</url> <inc", "<connection>scm:git:u", "<name>a</name>"})
  void pomWithoutRequiredMetadata_failsValidation(String fragment) throws IOException {
    String emptied = fragment.replaceFirst("(>|scm:git:)u", "$1").replaceFirst(">a<", "><");
    write("fence-core", ".pom", POM.formatted("").replace(fragment, emptied));

    assertThatThrownBy(this::check).hasMessageContaining("fence-core-1.pom is missing");
  }

  @Test
  void unpublishedModule_isDetected() throws IOException {
    write("test-support", ".pom", "<project/>");

    assertThatThrownBy(this::check).hasMessageContaining("test-support");
  }

  @ParameterizedTest
  @ValueSource(strings = {".jar", "-sources.jar", "-javadoc.jar", "-all.jar"})
  void jarWithoutTheLicense_isNamedInTheError(String suffix) throws IOException {
    String message = "fence-cli-1" + suffix + " lacks the project's license";

    writeJar("fence-cli", suffix, "README", LICENSE);
    assertThatThrownBy(this::check).hasMessageContaining(message);

    writeJar("fence-cli", suffix, "META-INF/LICENSE", "A dependency's license");
    assertThatThrownBy(this::check).hasMessageContaining(message);
  }

  private void check() throws IOException {
    repository.requirePublishedModules(LICENSE);
  }

  private void writeJar(String module, String suffix, String entry, String text)
      throws IOException {
    Files.createDirectories(folder(module));
    try (ZipOutputStream jar = new ZipOutputStream(Files.newOutputStream(file(module, suffix)))) {
      jar.putNextEntry(new ZipEntry(entry));
      jar.write(text.getBytes(StandardCharsets.UTF_8));
    }
  }

  private void write(String module, String suffix, String text) throws IOException {
    Path file = file(module, suffix);
    Files.createDirectories(folder(module));
    Files.writeString(file, text);
  }

  private Path file(String module, String suffix) {
    return folder(module).resolve(module + "-1" + suffix);
  }

  private Path folder(String module) {
    return folder.resolve("dev/handofffence").resolve(module).resolve("1");
  }
}
