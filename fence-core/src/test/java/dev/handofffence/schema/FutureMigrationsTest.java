package dev.handofffence.schema;

import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import dev.handofffence.fixture.Background;
import dev.handofffence.fixture.SourceFiles;
import dev.handofffence.store.WorkStore;
import dev.handofffence.testing.FutureMigrations;
import dev.handofffence.testing.PostgresServer;
import java.io.File;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.flywaydb.core.Flyway;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Applies {@link FutureMigrations} with the Java code in docs/operations/migrations.md. */
class FutureMigrationsTest {

  private static final String PROGRAM =
      """
      import org.flywaydb.core.Flyway;
      import org.flywaydb.database.postgresql.PostgreSQLConfigurationExtension;

      public class Snippet {
        public static void run(javax.sql.DataSource ownerDataSource) {
          %s
        }
      }
      """;

  private final PostgresServer server = PostgresServer.shared();
  private final String name = server.createDatabase();
  private final DataSource owner = server.superuser(name);

  @AfterEach
  void close() {
    server.dropDatabase(name);
  }

  @Tag("slow")
  @ParameterizedTest
  @CsvSource({"false, true", "true, true", "true, false"})
  void deploy_migratesFromSeveralInstancesAtOnce(boolean isUpgrade, boolean autoCommit)
      throws SQLException {
    if (isUpgrade) {
      WorkStore.of(owner).deploy();
      FutureMigrations.insertRows(owner);
    }

    try (HikariDataSource pool = new HikariDataSource()) {
      pool.setDataSource(owner);
      pool.setAutoCommit(autoCommit);
      Stream.generate(() -> Background.run(() -> NextRelease.deploy(pool, NextRelease.COMPATIBLE)))
          .limit(3)
          .toList()
          .forEach(CompletableFuture::join);
    }

    assertThat(FutureMigrations.areApplied(owner)).isTrue();
  }

  @Test
  void flywaySnippet_createsAndUpgradesAStoreWithoutJackson(@TempDir Path classes)
      throws Exception {
    assertThat(SourceFiles.compile(Map.of("Snippet", PROGRAM.formatted(snippet())), classes))
        .isEmpty();

    runSnippet(classes);
    FutureMigrations.insertRows(owner);
    runSnippet(classes, FutureMigrations.ROOT);

    assertThat(FutureMigrations.areApplied(owner)).isTrue();
  }

  private static String snippet() throws IOException {
    return Pattern.compile("(?s)## Flyway.*?```java(.*?)```")
        .matcher(Files.readString(Path.of("../docs/operations/migrations.md")))
        .results()
        .findFirst()
        .orElseThrow()
        .group(1);
  }

  private void runSnippet(Path... directories) throws Exception {
    // Before version 13, Flyway itself depends on Jackson. The test classes include a callback.
    String flyway = Flyway.class.getProtectionDomain().getCodeSource().getLocation().getPath();
    String hidden =
        flyway.matches(".*flyway-core-1[0-2][.].*") ? "test-classes" : "test-classes|jackson-.*";
    List<URL> classPath = new ArrayList<>();
    for (Path directory : directories) {
      classPath.add(directory.toUri().toURL());
    }
    for (String entry : System.getProperty("java.class.path").split(File.pathSeparator, -1)) {
      if (!Path.of(entry).getFileName().toString().matches(hidden)) {
        classPath.add(Path.of(entry).toUri().toURL());
      }
    }
    Thread thread = Thread.currentThread();
    ClassLoader original = thread.getContextClassLoader();
    try (var loader =
        new URLClassLoader(classPath.toArray(URL[]::new), ClassLoader.getPlatformClassLoader())) {
      thread.setContextClassLoader(loader);
      loader.loadClass("Snippet").getMethod("run", DataSource.class).invoke(null, owner);
    } finally {
      thread.setContextClassLoader(original);
    }
  }
}
