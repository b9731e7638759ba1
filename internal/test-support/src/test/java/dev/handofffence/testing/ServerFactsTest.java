package dev.handofffence.testing;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests how {@link ServerFacts} records the properties of a test server for a rail's report. */
class ServerFactsTest {

  @TempDir private Path folder;
  private final String originalFolder = System.getProperty(ServerFacts.FOLDER_PROPERTY, "");
  private final ServerFacts facts = new ServerFacts();

  @BeforeEach
  void setFolderProperty() {
    System.setProperty(ServerFacts.FOLDER_PROPERTY, folder.toString());
  }

  @AfterEach
  void restore() {
    System.setProperty(ServerFacts.FOLDER_PROPERTY, originalFolder);
  }

  @Test
  void withoutTheProperty_nothingIsWritten() throws IOException {
    System.setProperty(ServerFacts.FOLDER_PROPERTY, "");

    facts.record(Map.of("kind", "embedded"));

    assertThat(writtenLines()).isEmpty();
  }

  @Test
  void laterFacts_areMergedWithEarlierOnes() throws IOException {
    facts.record(Map.of("kind", "embedded"));
    facts.record(Map.of("version", "16"));

    assertThat(writtenLines()).contains("kind=embedded", "version=16");
  }

  @Test
  void externalServer_isRecordedWithoutItsUrl() {
    assertThat(new ExternalServer("jdbc:postgresql://host/db?password=secret").facts())
        .isEqualTo(Map.of("kind", "external"));
  }

  @Test
  void timeoutSetting_isRecordedWithItsSource() throws IOException, SQLException {
    PostgresServer server = PostgresServer.shared();
    String database = server.createDatabase();
    DataSource superuser = server.superuser(database);
    try (var connection = superuser.getConnection();
        var statement = connection.createStatement()) {
      statement.execute("ALTER DATABASE " + database + " SET lock_timeout = '2s'");
    }

    facts.recordTimeouts(superuser);

    assertThat(writtenLines())
        .anyMatch(line -> line.startsWith("lock_timeout=2s (database of "))
        .anyMatch(line -> line.startsWith("statement_timeout="))
        .anyMatch(line -> line.startsWith("idle_in_transaction_session_timeout="));
  }

  private List<String> writtenLines() throws IOException {
    try (Stream<Path> files = Files.list(folder)) {
      List<String> lines = new ArrayList<>();
      for (Path file : files.toList()) {
        lines.addAll(Files.readAllLines(file));
      }
      return lines;
    }
  }
}
