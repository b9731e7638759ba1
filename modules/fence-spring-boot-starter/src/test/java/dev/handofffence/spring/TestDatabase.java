package dev.handofffence.spring;

import dev.handofffence.testing.PostgresServer;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;

/** An empty database owned by an ordinary role, as on a managed PostgreSQL service. */
record TestDatabase(String name) {

  static final String PASSWORD = "test";

  private static final List<String> SECURITY =
      List.of(
          "org.springframework.boot.autoconfigure.security.servlet.SecurityAutoConfiguration",
          "org.springframework.boot.autoconfigure.security.servlet.UserDetailsServiceAutoConfiguration",
          "org.springframework.boot.actuate.autoconfigure.security.servlet.ManagementWebSecurityAutoConfiguration");

  static TestDatabase create() {
    TestDatabase database = new TestDatabase(PostgresServer.shared().createDatabase());
    database.createRole(database.username());
    database.execute("alter database " + database.name + " owner to " + database.username());
    return database;
  }

  String username() {
    return "fence_spring_app";
  }

  /** Tolerates an existing role, because roles are shared across the cluster. */
  void createRole(String role) {
    execute(
        "do $$ begin create role "
            + role
            + " login password '"
            + PASSWORD
            + "'; exception when duplicate_object or unique_violation then null; end $$");
  }

  /** Runs a statement as the superuser. */
  void execute(String sql) {
    try (Connection connection = PostgresServer.shared().superuser(name).getConnection();
        Statement statement = connection.createStatement()) {
      statement.execute(sql);
    } catch (SQLException e) {
      throw new IllegalStateException(e);
    }
  }

  /**
   * Returns the application arguments for this database, followed by the given ones. Disables
   * Spring Security, which only the console test needs.
   */
  String[] settings(String... others) {
    List<String> all =
        new ArrayList<>(
            List.of(
                "--spring.datasource.url=" + PostgresServer.shared().jdbcUrl(name),
                "--spring.datasource.username=" + username(),
                "--spring.datasource.password=" + PASSWORD,
                "--spring.main.banner-mode=off",
                "--spring.autoconfigure.exclude=" + String.join(",", SECURITY),
                "--logging.level.root=warn"));
    all.addAll(List.of(others));
    return all.toArray(String[]::new);
  }
}
