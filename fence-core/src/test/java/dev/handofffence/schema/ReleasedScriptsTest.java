package dev.handofffence.schema;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.testing.SourceFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvFileSource;

/**
 * Pins what Flyway and Liquibase compute their checksums from. {@code StoredFormatsTest} and {@code
 * LiquibaseTest} let those tools validate the history of a released store.
 */
class ReleasedScriptsTest {
  private static final Path SCRIPTS = Path.of("../db/migrations");
  private static final String ADVICE =
      """
      %s is released. If it changes, even in a comment, no existing store can be migrated. Restore \
      it, and put the change into a new script: see docs/internals/migrations.md.\
      """;

  @ParameterizedTest(name = "{0}")
  @CsvFileSource(resources = "/released/scripts.csv")
  void releasedScript_isUnchanged(String script, String sha256)
      throws IOException, NoSuchAlgorithmException {
    byte[] text = Files.readString(SCRIPTS.resolve(script)).getBytes(UTF_8);

    assertThat(HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(text)))
        .withFailMessage(ADVICE, script)
        .isEqualTo(sha256);
  }

  @ParameterizedTest(name = "{0}")
  @CsvFileSource(resources = "/released/scripts.csv")
  void releasedChangeSet_isUnchanged(String script) throws IOException {
    String id = script.substring(0, script.indexOf("__"));

    assertThat(Files.readString(Path.of("src/main/resources/durable/liquibase/changelog.xml")))
        .withFailMessage(ADVICE, "The change set " + id)
        .contains("logicalFilePath=\"handoff-fence\"")
        .containsIgnoringWhitespaces(
            """
            <changeSet id="%s" author="handoff-fence" dbms="postgresql">
              <sqlFile path="durable/migration/%s" encoding="UTF-8" splitStatements="false" stripComments="false"/>
            </changeSet>
            """
                .formatted(id, script));
  }

  @Test
  void noScript_isRepeatable() {
    assertThat(SourceFiles.in(SCRIPTS, ".sql"))
        .as("An old instance that restarts would apply its own version of a repeatable script")
        .isNotEmpty()
        .noneMatch(file -> file.getFileName().toString().startsWith("R__"));
  }
}
