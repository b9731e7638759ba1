package dev.handofffence.testing;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.SQLException;
import java.util.concurrent.atomic.AtomicInteger;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the template databases, data sources, restarts and backups of {@link PostgresServer}. */
class PostgresServerTest {

  private final PostgresServer server = PostgresServer.shared();

  @Test
  void template_isInitializedOnceAndCopied() throws SQLException {
    AtomicInteger initializations = new AtomicInteger();
    DatabaseInitializer initializer =
        superuser -> {
          initializations.incrementAndGet();
          execute(superuser, "CREATE TABLE sample AS SELECT 7 AS n");
        };

    String first = server.createDatabase("sample", initializer);
    String second = server.createDatabase("sample", initializer);
    execute(server.superuser(first), "UPDATE sample SET n = 8");

    assertThat(initializations).hasValue(1);
    assertThat(queryString(server.superuser(first), "SELECT n FROM sample")).isEqualTo("8");
    assertThat(queryString(server.superuser(second), "SELECT n FROM sample")).isEqualTo("7");
  }

  @Test
  void session_usesANonUtcTimeZone() throws SQLException {
    DataSource superuser = server.superuser(server.createDatabase());

    assertThat(queryString(superuser, "SHOW TIME ZONE")).isEqualTo("Asia/Kathmandu");
  }

  @Test
  void dataSource_connectsAsTheGivenRole() throws SQLException {
    String database = server.createDatabase();
    execute(server.superuser(database), "CREATE ROLE " + database + " LOGIN PASSWORD 'secret'");
    try {
      DataSource role = server.dataSource(database, database, "secret");
      assertThat(queryString(role, "SELECT current_user")).isEqualTo(database);
    } finally {
      execute(server.superuser(database), "DROP ROLE " + database);
    }
  }

  /** Otherwise, the workflow's jobs for newer versions could pass on the default one. */
  @Test
  @Tag("slow")
  void embeddedServer_hasTheVersionThatTheBuildSelects() throws SQLException {
    try (PostgresServer embedded = PostgresServer.startDurable()) {
      String version = queryString(embedded.superuser("postgres"), "SHOW server_version");

      // The third number of pg.version is the revision of the package.
      assertThat(System.getProperty("pg.version")).as("pg.version").startsWith(version + ".");
    }
  }

  @Test
  @Tag("slow")
  void durableServer_survivesACrashAndARestart() throws SQLException {
    try (PostgresServer durable = PostgresServer.startDurable()) {
      DataSource superuser = durable.superuser(durable.createDatabase());
      assertThat(queryString(superuser, "SHOW fsync")).isEqualTo("on");
      assertThat(queryString(superuser, "SHOW synchronous_commit")).isEqualTo("on");
      execute(superuser, "CREATE TABLE sample AS SELECT 7 AS n");
      long before = durable.postmasterPid();

      durable.restart();

      assertThat(durable.postmasterPid()).isNotEqualTo(before);
      assertThat(queryString(superuser, "SELECT n FROM sample")).isEqualTo("7");
      assertThat(queryString(superuser, "SHOW fsync")).isEqualTo("on");

      durable.restartGracefully();

      assertThat(queryString(superuser, "SELECT n FROM sample")).isEqualTo("7");
    }
  }

  @Test
  @Tag("slow")
  void restore_discardsCommitsAfterTheBackup() throws SQLException {
    try (PostgresServer durable = PostgresServer.startDurable()) {
      DataSource superuser = durable.superuser(durable.createDatabase());
      execute(superuser, "CREATE TABLE sample AS SELECT 7 AS n");
      durable.backUp();
      execute(superuser, "UPDATE sample SET n = 8");

      durable.restore();

      assertThat(queryString(superuser, "SELECT n FROM sample")).isEqualTo("7");
    }
  }

  private static void execute(DataSource source, String sql) throws SQLException {
    try (var connection = source.getConnection();
        var statement = connection.createStatement()) {
      statement.execute(sql);
    }
  }

  private static String queryString(DataSource source, String sql) throws SQLException {
    try (var connection = source.getConnection();
        var statement = connection.createStatement();
        var row = statement.executeQuery(sql)) {
      row.next();
      return row.getString(1);
    }
  }
}
