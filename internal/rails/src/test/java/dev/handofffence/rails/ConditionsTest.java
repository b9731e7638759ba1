package dev.handofffence.rails;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the conditions that rails check in addition to Maven's exit code. */
class ConditionsTest {

  @TempDir private Path root;
  private RailRun run;

  @BeforeEach
  void begin() throws IOException {
    run = new RailRun("example", root, new SourceTree(root), new MavenLauncher(root, List.of()));
  }

  @Test
  void reportsOfAllModules_areCounted() throws IOException {
    writeReport("a", 3, 0, 0, 0);
    writeReport("b", 4, 0, 0, 1);
    run.collectResults(root);

    assertThat(run.tests()).isEqualTo(new TestCounts(7, 0, 0, 1));
    assertThatThrownBy(() -> Conditions.noneSkipped(run)).hasMessageContaining("skipped");
  }

  @Test
  void externalServer_doesNotCountAsAContainer() throws IOException {
    writeServerProperties("1", "kind=testcontainers");
    writeServerProperties("2", "kind=external");
    run.collectResults(root);

    assertThatThrownBy(() -> Conditions.everyServer(run, "kind", "testcontainers"))
        .hasMessageContaining("external");
  }

  @Test
  void serverOnAnotherImage_fails() throws IOException {
    writeServerProperties("1", "kind=testcontainers\nimage=other");
    run.collectResults(root);

    assertThatCode(() -> new Image("other", "pinned").requireUsed(run)).doesNotThrowAnyException();
    assertThatThrownBy(() -> new Image("pinned", "pinned").requireUsed(run))
        .hasMessageContaining("image is other");
  }

  @Test
  void runWithoutARecordedServer_fails() {
    assertThatThrownBy(() -> Conditions.everyServer(run, "kind", ".*"))
        .isInstanceOf(RailException.class);
  }

  @Test
  void sharedServer_isListedOnce() throws IOException {
    writeServerProperties("1", "kind=external");
    writeServerProperties("2", "kind=external");
    run.collectResults(root);

    assertThat(run.servers()).hasSize(1);
  }

  @Test
  void missingProgram_isNamedInTheError() {
    assertThatThrownBy(() -> Conditions.requireProgram("no-such-program", "--version"))
        .hasMessageContaining("'no-such-program'");
  }

  @Test
  void unknownRail_listsAvailableRails() {
    assertThatThrownBy(() -> Rails.named("unknown"))
        .hasMessageContaining("packed")
        .hasMessageContaining("full");
  }

  @Test
  void dedicatedServer_isListedButIgnoredByTheSharedServerCheck() throws IOException {
    writeServerProperties("1-1", "kind=testcontainers\nusers=all tests");
    writeServerProperties("1-2", "kind=embedded\nusers=one test");
    run.collectResults(root);

    assertThat(run.servers()).hasSize(2);
    assertThatCode(() -> Conditions.everySharedServer(run, "kind", "testcontainers"))
        .doesNotThrowAnyException();
    assertThatThrownBy(() -> Conditions.everyServer(run, "kind", "testcontainers"))
        .hasMessageContaining("embedded");
  }

  /**
   * Checks the test names that the PgBouncer rail selects, because Surefire silently ignores
   * unknown names.
   */
  @Test
  void testsSelectedForPgBouncer_exist() throws IOException {
    Map<String, String> sources = new HashMap<>();
    for (String module : List.of("../../fence-core/src/test", "../../consumer-it/src/test")) {
      for (Path file :
          Folders.files(Path.of(module), path -> path.toString().endsWith("Test.java"))) {
        sources.merge(
            file.getFileName().toString().replace(".java", ""),
            Files.readString(file),
            String::concat);
      }
    }
    for (String test : Rails.POOLED_TESTS.replace("!", "").split(",", -1)) {
      String[] classAndMethod = test.split("#", 2);
      assertThat(sources).containsKey(classAndMethod[0]);
      if (classAndMethod.length == 2) {
        assertThat(sources.get(classAndMethod[0])).contains("void " + classAndMethod[1] + "(");
      }
    }
  }

  private void writeReport(String module, int tests, int failures, int errors, int skipped)
      throws IOException {
    Path folder = Files.createDirectories(root.resolve(module).resolve("target/surefire-reports"));
    Files.writeString(
        folder.resolve("TEST-Example.xml"),
        "<testsuite tests='%d' failures='%d' errors='%d' skipped='%d'/>"
            .formatted(tests, failures, errors, skipped));
  }

  private void writeServerProperties(String jvm, String facts) throws IOException {
    Files.createDirectories(run.serverFactsDirectory());
    Files.writeString(run.serverFactsDirectory().resolve("server-" + jvm + ".properties"), facts);
  }
}
