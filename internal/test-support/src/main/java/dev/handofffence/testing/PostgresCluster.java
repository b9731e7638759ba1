package dev.handofffence.testing;

import dev.handofffence.postgres.LocalPostgres;
import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.stream.Stream;
import javax.sql.DataSource;

/**
 * A dedicated PostgreSQL instance for replication, failover and backup tests. It listens on
 * loopback with trust authentication. Not thread-safe.
 *
 * <p>This class needs tools such as {@code pg_basebackup}, which the embedded PostgreSQL of other
 * tests lacks. It therefore uses the installation in {@code FENCE_PG_BIN} or on the {@code PATH}.
 * If the tests run as root, the user {@code nobody} must be able to read it. Tests that use this
 * class must have the tag {@code slow}.
 */
public final class PostgresCluster implements AutoCloseable {

  private final LocalPostgres server = LocalPostgres.create(findBinaries());

  private PostgresCluster() {}

  /** Initializes and starts a primary with the given postgresql.conf settings. */
  public static PostgresCluster startPrimary(Map<String, String> settings) {
    var primary = new PostgresCluster();
    primary.server.initialize(LocalPostgres.Authentication.TRUST);
    primary.configure(settings);
    primary.start();
    return primary;
  }

  /**
   * Starts a streaming standby from a base backup of this server. The given settings override those
   * inherited from this server. To list the standby in {@code synchronous_standby_names}, give it a
   * {@code cluster_name}.
   */
  public PostgresCluster startStandby(Map<String, String> settings) {
    var standby = new PostgresCluster();
    run(
        "pg_basebackup",
        "--pgdata=" + standby.dataDirectory(),
        "--write-recovery-conf",
        "--checkpoint=fast",
        "--no-sync");
    standby.configure(settings);
    standby.start();
    return standby;
  }

  /** Appends settings to postgresql.conf. They apply after the next start or reload. */
  public void configure(Map<String, String> settings) {
    server.configure(settings);
  }

  /** Starts a stopped server on its original port and waits until it accepts connections. */
  public void start() {
    server.start();
  }

  /** Shuts down cleanly, disconnecting all clients. */
  public void stop() {
    run("pg_ctl", "stop", "--mode=fast");
  }

  /** Stops without a checkpoint, so the next start performs crash recovery. */
  public void crash() {
    run("pg_ctl", "stop", "--mode=immediate");
  }

  /** Promotes this standby and waits until it accepts writes. */
  public void promote() {
    run("pg_ctl", "promote");
  }

  public int port() {
    return server.port();
  }

  public Path dataDirectory() {
    return server.dataDirectory();
  }

  public String jdbcUrl(String database, String role) {
    return server.jdbcUrl(database, role);
  }

  /** Returns an unpooled data source. The superuser role is {@code postgres}. */
  public DataSource dataSource(String database, String role) {
    return server.dataSource(database, role);
  }

  /**
   * Runs a tool such as psql or pg_dump against this server as the superuser.
   *
   * @return the combined standard output and error, without surrounding whitespace
   * @throws IllegalStateException with the output and server log if the tool fails or times out
   */
  public String run(String tool, String... arguments) {
    return server.run(tool, arguments);
  }

  /** Stops the server and deletes its files. Standbys must be closed separately. */
  @Override
  public void close() {
    server.close();
  }

  /** Returns what the server has logged so far. */
  public String log() {
    return server.log();
  }

  private static Path findBinaries() {
    String variable =
        System.getenv().getOrDefault("FENCE_PG_BIN", "").isBlank() ? "PATH" : "FENCE_PG_BIN";
    String path = System.getenv().getOrDefault(variable, "");
    return Stream.of(path.split(File.pathSeparator, -1))
        .map(entry -> Path.of(entry).toAbsolutePath())
        .filter(bin ->
            Files.isExecutable(bin.resolve("initdb"))
                && Files.isExecutable(bin.resolve("pg_basebackup")))
        .findFirst()
        .orElseThrow(() ->
            new IllegalStateException(
                "initdb and pg_basebackup were not found in "
                    + variable
                    + '='
                    + path
                    + ". Install PostgreSQL and set FENCE_PG_BIN to its bin directory."));
  }
}
