package dev.handofffence.benchmarks.fence;

import dev.handofffence.benchmarks.server.Database;
import dev.handofffence.store.DatabaseRoles;
import dev.handofffence.store.WorkStore;
import dev.handofffence.testing.PostgresServer;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.sql.SQLException;
import javax.sql.DataSource;

/** The migrated schema with restricted roles and an active epoch, as a host sets it up. */
final class FenceSchema {

  private static final String OWNER = "fence_bench_owner";
  private static final String RUNTIME = "fence_bench_runtime";
  private static final String DISPATCHER = "fence_bench_dispatcher";
  private static final String OPERATOR = "fence_bench_operator";

  private static final String PASSWORD = "only-for-benchmarks";
  private static final String CREATE_ROLES = "/durable/roles/create-example-roles.sql";

  private FenceSchema() {}

  static void create(DataSource superuser) throws SQLException, IOException {
    run(superuser, roleSettings() + resource(CREATE_ROLES));
    WorkStore.of(PostgresServer.actingAs(OWNER, superuser))
        .roles(DatabaseRoles.of(RUNTIME, DISPATCHER, OPERATOR))
        .deploy();
    run(superuser, ApplicationTables.DDL + grantsOfApplication());
  }

  static Database asRuntime(Database database) {
    return database.as(RUNTIME, PASSWORD);
  }

  static Database asDispatcher(Database database) {
    return database.as(DISPATCHER, PASSWORD);
  }

  private static String roleSettings() {
    return """
        SET durable.owner_role = '%s';
        SET durable.dispatcher_role = '%s';
        SET durable.runtime_role = '%s';
        SET durable.operator_role = '%s';
        SET durable.example_password = '%s';
        """
        .formatted(OWNER, DISPATCHER, RUNTIME, OPERATOR, PASSWORD);
  }

  private static String grantsOfApplication() {
    return """
        GRANT USAGE ON SCHEMA app TO %1$s;
        GRANT SELECT, UPDATE ON app.authority TO %1$s;
        GRANT SELECT, INSERT, UPDATE ON app.ledger TO %1$s;
        """
        .formatted(RUNTIME);
  }

  private static void run(DataSource source, String sql) throws SQLException {
    try (var connection = source.getConnection();
        var statement = connection.createStatement()) {
      statement.execute(sql);
    }
  }

  private static String resource(String path) throws IOException {
    try (InputStream in = WorkStore.class.getResourceAsStream(path)) {
      if (in == null) {
        throw new IllegalStateException("The library brings no " + path);
      }
      return new String(in.readAllBytes(), StandardCharsets.UTF_8);
    }
  }
}
