package dev.handofffence.cli;

import dev.handofffence.testing.PostgresServer;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.postgresql.ds.PGSimpleDataSource;

/** Runs the command against an empty database of its own, with logins of its own. */
final class Shell implements AutoCloseable {

  private static final List<String> ROLES =
      List.of("owner", "runtime", "dispatcher", "operator", "retention", "viewer");

  final String prefix = "cli_" + UUID.randomUUID().toString().substring(0, 8);
  final String database = PostgresServer.shared().createDatabase();

  /** What a command has said. */
  record Answer(int exit, String out, String err) {}

  /** Runs a command as a superuser. */
  Answer fence(String... arguments) {
    return run(environment(), arguments);
  }

  /** Returns the variables that lead to the database as a superuser. */
  Map<String, String> environment() {
    PGSimpleDataSource superuser = (PGSimpleDataSource) PostgresServer.shared().superuser(database);
    Map<String, String> environment = new HashMap<>();
    environment.put("PGHOST", superuser.getServerNames()[0]);
    environment.put("PGPORT", String.valueOf(superuser.getPortNumbers()[0]));
    environment.put("PGUSER", superuser.getUser());
    environment.put("PGDATABASE", database);
    if (superuser.getPassword() != null) {
      environment.put("PGPASSWORD", superuser.getPassword());
    }
    return environment;
  }

  static Answer run(Map<String, String> environment, String... arguments) {
    StringWriter out = new StringWriter();
    StringWriter err = new StringWriter();
    int exit =
        Fence.run(environment, new PrintWriter(out, true), new PrintWriter(err, true), arguments);
    return new Answer(exit, out.toString(), err.toString());
  }

  Answer init() {
    return fence("init", "--prefix", prefix);
  }

  Connection connect() throws SQLException {
    return PostgresServer.shared().superuser(database).getConnection();
  }

  /** Runs SQL; {@code %p} is the prefix of the logins and {@code %d} the database. */
  void sql(String text) {
    try (Connection connection = connect();
        var statement = connection.createStatement()) {
      statement.execute(text.replace("%p", prefix).replace("%d", database));
    } catch (SQLException e) {
      throw new IllegalStateException(e);
    }
  }

  @Override
  public void close() {
    PostgresServer.shared().dropDatabase(database);
    String empty = PostgresServer.shared().createDatabase();
    try (Connection connection = PostgresServer.shared().superuser(empty).getConnection();
        var statement = connection.createStatement()) {
      for (String role : ROLES) {
        statement.execute("DROP ROLE IF EXISTS " + prefix + "_" + role);
      }
    } catch (SQLException e) {
      throw new IllegalStateException(e);
    }
    PostgresServer.shared().dropDatabase(empty);
  }
}
