package dev.handofffence.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.cli.Shell.Result;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.flywaydb.core.Flyway;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class MigrateCommandTest {

  @AutoClose private final Shell shell = new Shell();

  @Test
  void output_saysWhetherTheSchemaWasCreated() {
    assertThat(shell.fence("migrate").out()).startsWith("Created the schema with version");
    assertThat(shell.fence("migrate").out()).contains("nothing to migrate");
    assertThat(shell.fence("migrate", "--json").out()).containsPattern("\"migrated\" ?: ?false");
  }

  @Test
  void upgrade_namesBothVersions() {
    Flyway.configure()
        .dataSource(shell.dataSource())
        .locations("classpath:durable/migration")
        .schemas("durable")
        .table("durable_schema_history")
        .target("13")
        .load()
        .migrate();

    assertThat(shell.fence("migrate").out()).startsWith("Migrated the schema from version 1 to ");
  }

  @Test
  void indexBuild_isRefusedOnlyBehindAPooler_andOnlyWhileItIsPending(@TempDir Path release)
      throws IOException {
    Files.writeString(
        Files.createDirectories(release.resolve("durable/migration")).resolve("V900__a_index.sql"),
        "CREATE INDEX CONCURRENTLY work_a_idx ON durable.work (scope_key, provider_key);");
    try (FakePooler pooler =
        new FakePooler(shell.environment(), FakePooler.Options.FORWARDED, sql -> sql)) {
      assertThat(Shell.run(pooler.environment(), "migrate").exit()).isZero();

      Result pooled = migrate(release, pooler.environment());

      assertThat(pooled.exit()).isNotZero();
      assertThat(pooled.err()).contains("V900__a_index.sql", "direct connection");
      assertThat(migrate(release, shell.environment()).exit()).isZero();
      assertThat(migrate(release, pooler.environment()).exit()).isZero();
    }
  }

  /** Migrates with the additional scripts of a later release. */
  private static Result migrate(Path release, Map<String, String> environment) throws IOException {
    Thread thread = Thread.currentThread();
    ClassLoader original = thread.getContextClassLoader();
    try (var loader = new URLClassLoader(new URL[] {release.toUri().toURL()}, original)) {
      thread.setContextClassLoader(loader);
      return Shell.run(environment, "migrate");
    } finally {
      thread.setContextClassLoader(original);
    }
  }
}
