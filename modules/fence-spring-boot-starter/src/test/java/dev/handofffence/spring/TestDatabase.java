package dev.handofffence.spring;

import dev.handofffence.store.WorkStore;
import dev.handofffence.testing.PostgresServer;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;

/** An empty test database whose owner is not a superuser, as on a managed PostgreSQL service. */
record TestDatabase(String name) {

  static final String PASSWORD = "test";

  private static final List<String> SECURITY_AUTO_CONFIGURATIONS =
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

  /**
   * Creates a role unless it exists. Another test may have created it, because all databases on a
   * server share their roles.
   */
  void createRole(String role) {
    execute(
        "do $$ begin create role "
            + role
            + " login password '"
            + PASSWORD
            + "'; exception when duplicate_object or unique_violation then null; end $$");
  }

  void deployStore() {
    WorkStore.of(PostgresServer.shared().dataSource(name, username(), PASSWORD)).deploy();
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
   * Returns the command-line arguments that connect a Spring Boot application to this database,
   * followed by the given arguments. The returned arguments also disable Spring Security's
   * auto-configuration. Only {@link ConsoleTest} needs Spring Security, and enables it explicitly.
   */
  String[] settings(String... others) {
    List<String> all =
        new ArrayList<>(
            List.of(
                "--spring.datasource.url=" + PostgresServer.shared().jdbcUrl(name),
                "--spring.datasource.username=" + username(),
                "--spring.datasource.password=" + PASSWORD,
                "--spring.main.banner-mode=off",
                "--spring.autoconfigure.exclude=" + String.join(",", SECURITY_AUTO_CONFIGURATIONS),
                "--logging.level.root=warn"));
    all.addAll(List.of(others));
    return all.toArray(String[]::new);
  }
}
