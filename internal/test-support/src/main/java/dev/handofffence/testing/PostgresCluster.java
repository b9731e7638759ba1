package dev.handofffence.testing;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.postgresql.ds.PGSimpleDataSource;

/**
 * A dedicated PostgreSQL instance for replication, failover and backup tests. It listens on
 * loopback with trust authentication. Not thread-safe.
 *
 * <p>This class needs tools such as {@code pg_basebackup}, which the embedded PostgreSQL of other
 * tests lacks. It therefore uses the installation in {@code FENCE_PG_BIN} or on the {@code PATH}.
 * Tests that use this class must have the tag {@code slow}.
 */
public final class PostgresCluster implements AutoCloseable {

  private static final String HOST = "127.0.0.1";
  private static final int TIMEOUT_SECONDS = 300;

  private final Path binaries = findBinaries();
  private final Thread shutdownHook = new Thread(this::destroy, "postgres-cluster-stop");
  private final Path directory;
  private final int port = Ports.reserve();

  private PostgresCluster() {
    try {
      directory = Files.createTempDirectory("fence-cluster");
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    Runtime.getRuntime().addShutdownHook(shutdownHook);
  }

  /** Initializes and starts a primary with the given postgresql.conf settings. */
  public static PostgresCluster startPrimary(Map<String, String> settings) {
    var primary = new PostgresCluster();
    primary.run(
        "initdb",
        "--username=postgres",
        "--auth=trust",
        "--locale=C",
        "--encoding=UTF8",
        "--no-sync");
    primary.configure(Map.of("listen_addresses", HOST, "unix_socket_directories", ""));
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
    List<String> lines = new ArrayList<>();
    settings.forEach((name, value) -> lines.add(name + " = '" + value.replace("'", "''") + "'"));
    try {
      Files.write(dataDirectory().resolve("postgresql.conf"), lines, StandardOpenOption.APPEND);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Starts a stopped server on its original port and waits until it accepts connections. */
  public void start() {
    run("pg_ctl", "start", "--log=" + serverLog());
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
    return port;
  }

  public Path dataDirectory() {
    return directory.resolve("data");
  }

  public String jdbcUrl(String database, String role) {
    return "jdbc:postgresql://" + HOST + ':' + port + '/' + database + "?user=" + role;
  }

  /** Returns an unpooled data source. The superuser role is {@code postgres}. */
  public DataSource dataSource(String database, String role) {
    var source = new PGSimpleDataSource();
    source.setUrl(jdbcUrl(database, role));
    return source;
  }

  /**
   * Runs a tool such as psql or pg_dump against this server as the superuser.
   *
   * @return the combined standard output and error, without surrounding whitespace
   * @throws IllegalStateException with the output and server log if the tool fails or times out
   */
  public String run(String tool, String... arguments) {
    try {
      Path output = Files.createTempFile(directory, tool, ".log");
      Process process = command(tool, arguments).redirectOutput(output.toFile()).start();
      try {
        process.getOutputStream().close();
        if (!process.waitFor(TIMEOUT_SECONDS, TimeUnit.SECONDS) || process.exitValue() != 0) {
          String log = Files.exists(serverLog()) ? Files.readString(serverLog()) : "";
          throw new IllegalStateException(
              tool
                  + ' '
                  + List.of(arguments)
                  + " failed or timed out:\n"
                  + Files.readString(output)
                  + log);
        }
      } finally {
        process.destroy();
      }
      return Files.readString(output).strip();
    } catch (IOException e) {
      throw new UncheckedIOException("Cannot run " + tool, e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("Interrupted while running " + tool, e);
    }
  }

  /** Stops the server and deletes its files. Standbys must be closed separately. */
  @Override
  public void close() {
    destroy();
    Runtime.getRuntime().removeShutdownHook(shutdownHook);
  }

  private ProcessBuilder command(String tool, String... arguments) {
    List<String> command = new ArrayList<>();
    if ("root".equals(System.getProperty("user.name"))) {
      command.addAll(List.of("unshare", "-U")); // PostgreSQL refuses to run with user ID 0
    }
    command.add(binaries.resolve(tool).toString());
    command.addAll(List.of(arguments));
    var builder =
        new ProcessBuilder(command).directory(directory.toFile()).redirectErrorStream(true);
    Map<String, String> environment = builder.environment();
    environment.keySet().removeIf(name -> name.startsWith("PG"));
    environment.put("PGDATA", dataDirectory().toString());
    environment.put("PGHOST", HOST);
    environment.put("PGPORT", Integer.toString(port));
    environment.put("PGUSER", "postgres");
    environment.put("PGCTLTIMEOUT", Integer.toString(TIMEOUT_SECONDS));
    return builder;
  }

  /** Returns what the server has logged so far. */
  public String log() throws IOException {
    return Files.readString(serverLog());
  }

  private Path serverLog() {
    return directory.resolve("server.log");
  }

  private void destroy() {
    if (Files.exists(dataDirectory().resolve("postmaster.pid"))) {
      crash();
    }
    EmbeddedServer.delete(directory);
  }

  private static Path findBinaries() {
    String variable =
        System.getenv().getOrDefault("FENCE_PG_BIN", "").isBlank() ? "PATH" : "FENCE_PG_BIN";
    String path = System.getenv().getOrDefault(variable, "");
    return Stream.of(path.split(File.pathSeparator, -1))
        .map(entry -> Path.of(entry).toAbsolutePath())
        .filter(
            bin ->
                Files.isExecutable(bin.resolve("initdb"))
                    && Files.isExecutable(bin.resolve("pg_basebackup")))
        .findFirst()
        .orElseThrow(
            () ->
                new IllegalStateException(
                    "initdb and pg_basebackup were not found in "
                        + variable
                        + '='
                        + path
                        + ". Install PostgreSQL and set FENCE_PG_BIN to its bin directory."));
  }
}
