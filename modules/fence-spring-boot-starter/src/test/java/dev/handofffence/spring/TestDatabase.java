package dev.handofffence.spring;

import dev.handofffence.store.WorkStore;
import dev.handofffence.testing.PostgresServer;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;

/** A test database whose owner is not a superuser, as on a managed PostgreSQL service. */
record TestDatabase(String name) {

  static final String PASSWORD = "test";

  private static final List<String> SECURITY_AUTO_CONFIGURATIONS =
      List.of(
          "org.springframework.boot.autoconfigure.security.servlet.SecurityAutoConfiguration",
          "org.springframework.boot.autoconfigure.security.servlet.UserDetailsServiceAutoConfiguration",
          "org.springframework.boot.actuate.autoconfigure.security.servlet.ManagementWebSecurityAutoConfiguration");

  private static final String USERNAME = "fence_spring_app";

  static TestDatabase empty() {
    return ownedByApplication(PostgresServer.shared().createDatabase());
  }

  /** Returns a database in which an earlier start of the application has deployed the store. */
  static TestDatabase deployed() {
    return ownedByApplication(
        PostgresServer.shared()
            .createDatabase(
                "spring",
                superuser -> {
                  try (Connection connection = superuser.getConnection()) {
                    ownedByApplication(connection.getCatalog()).deployStore();
                  }
                }));
  }

  /** Like {@link #deployed}, whose databases are copies, but with a store ID of its own. */
  static TestDatabase separateStore() {
    TestDatabase database = deployed();
    database.execute(
        "set session_replication_role = replica; update durable.store set store_id = gen_random_uuid()");
    return database;
  }

  private static TestDatabase ownedByApplication(String name) {
    TestDatabase database = new TestDatabase(name);
    database.createRole(USERNAME);
    database.execute("alter database " + name + " owner to " + USERNAME);
    return database;
  }

  String username() {
    return USERNAME;
  }

  void createRole(String role) {
    PostgresServer.shared().createRole(role, PASSWORD);
  }

  private void deployStore() {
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
