package dev.handofffence.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.testing.PostgresServer;
import dev.handofffence.testing.ReusableDatabase;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.UnaryOperator;
import javax.sql.DataSource;
import org.postgresql.ds.PGSimpleDataSource;

/**
 * A test fixture that runs CLI commands in the current JVM. Each instance has its own database and
 * roles until {@link #close} is called.
 */
final class Shell implements AutoCloseable {

  private static final List<String> ROLES =
      List.of("owner", "runtime", "dispatcher", "operator", "retention", "viewer");

  /**
   * The prefix of the role names. It is random because all databases on a server share their roles.
   */
  final String prefix = "cli_" + UUID.randomUUID().toString().substring(0, 8);

  final String database;

  private final ReusableDatabase reusable;

  /** Creates a shell for an empty database. */
  Shell() {
    this(ReusableDatabase.fresh(PostgresServer.shared(), "empty", superuser -> {}));
  }

  private Shell(ReusableDatabase reusable) {
    this.reusable = reusable;
    this.database = reusable.name();
  }

  /** Creates a shell for a database in which {@code init --single-role} has run. */
  static Shell initialized() {
    return new Shell(
        ReusableDatabase.acquire(
            "single role",
            superuser ->
                assertThat(run(environment(superuser), "init", "--single-role").exit()).isZero()));
  }

  /** A command's exit code, standard output and standard error. */
  record Result(int exit, String out, String err) {}

  /** Runs a command as a superuser. */
  Result fence(String... arguments) {
    return run(environment(), arguments);
  }

  /**
   * Returns the environment variables that make the CLI connect to this database as a superuser.
   */
  Map<String, String> environment() {
    return environment(PostgresServer.shared().superuser(database));
  }

  private static Map<String, String> environment(DataSource source) {
    PGSimpleDataSource superuser = (PGSimpleDataSource) source;
    Map<String, String> environment = new HashMap<>();
    environment.put("PGHOST", superuser.getServerNames()[0]);
    environment.put("PGPORT", String.valueOf(superuser.getPortNumbers()[0]));
    environment.put("PGUSER", superuser.getUser());
    environment.put("PGDATABASE", superuser.getDatabaseName());
    if (superuser.getPassword() != null) {
      environment.put("PGPASSWORD", superuser.getPassword());
    }
    return environment;
  }

  static Result run(Map<String, String> environment, String... arguments) {
    return run(environment, prompt -> "", arguments);
  }

  /**
   * Runs a command. The {@code terminal} function receives each prompt and returns the user's
   * input.
   */
  static Result run(
      Map<String, String> environment, UnaryOperator<String> terminal, String... arguments) {
    StringWriter out = new StringWriter();
    StringWriter err = new StringWriter();
    int exit =
        Fence.run(
            environment,
            terminal,
            new PrintWriter(out, true),
            new PrintWriter(err, true),
            arguments);
    // Whether a command reports its progress depends on the machine's speed.
    return new Result(exit, out.toString(), err.toString().replaceAll("(?m)^.* so far\\R", ""));
  }

  Result init() {
    return fence("init", "--prefix", prefix);
  }

  /** Returns a connection pool for the superuser. */
  DataSource dataSource() {
    return reusable.superuserPool();
  }

  Connection connect() throws SQLException {
    return PostgresServer.shared().superuser(database).getConnection();
  }

  /** Runs SQL, replacing {@code %p} with the role prefix and {@code %d} with the database name. */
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
    reusable.release();
    try (Connection connection = PostgresServer.shared().superuser("postgres").getConnection();
        var statement = connection.createStatement()) {
      for (String role : ROLES) {
        statement.execute("DROP ROLE IF EXISTS " + prefix + "_" + role);
      }
    } catch (SQLException e) {
      throw new IllegalStateException(e);
    }
  }
}
