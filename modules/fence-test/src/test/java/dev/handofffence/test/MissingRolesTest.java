package dev.handofffence.test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.handofffence.postgres.LocalPostgres;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.DriverManager;
import java.util.List;
import java.util.Map;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Applies migrations that name roles and databases which only the real server has. */
@Tag("slow")
class MissingRolesTest {

  @AutoClose private static final LocalPostgres POSTGRES = LocalPostgres.launch(Map.of());

  @TempDir Path migrations;

  @ParameterizedTest
  @ValueSource(
      strings = {
        "GRANT SELECT, INSERT, UPDATE (id) ON payout TO shop_runtime",
        "CREATE POLICY everything ON payout TO \"O'Neil \"\"{0}?\\@back-office.iam\" USING (true)",
        "ALTER TABLE payout OWNER TO shop_owner",
        "GRANT CONNECT ON DATABASE shop TO shop_reports"
      })
  void temporaryServer_getsWhatTheMigrationNames(String statement) throws IOException {
    TestDatabase database = migrate(new EmbeddedServer(POSTGRES), statement);
    try {
      var sql = DSL.using(database.application(), SQLDialect.POSTGRES);

      assertThat(sql.execute("INSERT INTO payout VALUES (1)")).isOne();
    } finally {
      database.close();
    }
  }

  @Test
  void eachStore_canGiveATableToADeclaredRole() {
    TestServer server = new TestServer(new EmbeddedServer(POSTGRES));
    for (int context = 0; context < 2; context++) {
      try (var sql = DSL.using(server.createStore(List.of("Web-Shop")).url())) {
        sql.execute("CREATE TABLE payout (id integer); ALTER TABLE payout OWNER TO \"Web-Shop\"");

        assertThat(sql.execute("INSERT INTO payout VALUES (1)")).isOne();
      }
    }
  }

  @Test
  void existingServer_isRefusedWithTheRemedy() {
    try (LocalPostgres other = LocalPostgres.launch(Map.of())) {
      Server existing =
          new ExternalServer(
              other.jdbcUrl("postgres", "postgres") + "&password=" + other.password());

      assertThatThrownBy(() -> migrate(existing, "GRANT SELECT ON payout TO auditor"))
          .hasMessageContainingAll(
              "\"auditor\" does not exist", "Create it", "FENCE_TEST_JDBC_URL");
      assertThatThrownBy(() -> new TestServer(existing).createStore(List.of("auditor")))
          .hasMessageContaining("\"auditor\" does not exist");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"postgres", "fence_test_application"})
  void temporaryServer_refusesThePasswordOfExistingServers(String role) throws IOException {
    migrate(new EmbeddedServer(POSTGRES), "SELECT 1").close();
    String url = POSTGRES.jdbcUrl("postgres", role) + "&password=only-for-tests";

    assertThatThrownBy(() -> DriverManager.getConnection(url).close())
        .hasMessageContaining("password authentication failed");
  }

  private TestDatabase migrate(Server server, String statement) throws IOException {
    Files.writeString(migrations.resolve("V1__payout.sql"), "CREATE TABLE payout (id integer)");
    Files.writeString(migrations.resolve("V2__grants.sql"), statement);
    return new TestServer(server)
        .create(new TestServer.Template(List.of("filesystem:" + migrations), false));
  }
}
