package dev.handofffence.testing;

import io.zonky.test.db.postgres.embedded.EmbeddedPostgres;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.postgresql.ds.common.BaseDataSource;

/** A local PostgreSQL server started from binaries on the class path. */
final class EmbeddedServer implements Server {

  private static final Duration TIMEOUT = Duration.ofMinutes(5);

  private final EmbeddedPostgres process;
  private final Path data;

  private EmbeddedServer(EmbeddedPostgres process, Path data) {
    this.process = process;
    this.data = data;
  }

  /**
   * Starts a server.
   *
   * @param durability "on" if commits must survive a crash, otherwise "off"
   */
  static EmbeddedServer start(String durability) {
    try {
      EmbeddedPostgres process =
          EmbeddedPostgres.builder()
              .setPort(Ports.reserve())
              .setLocaleConfig("locale", "C")
              .setServerConfig("fsync", durability)
              .setServerConfig("full_page_writes", durability)
              .setServerConfig("synchronous_commit", durability)
              .setServerConfig("max_connections", Integer.toString(PostgresServer.MAX_CONNECTIONS))
              .setServerConfig("timezone", PostgresServer.TIME_ZONE)
              .setRegisterShutdownHook(false) // PostgresServer stops the server
              .setPGStartupWait(TIMEOUT)
              .start();
      return new EmbeddedServer(process, dataDirectory(process));
    } catch (IOException | SQLException | RuntimeException e) {
      throw new IllegalStateException(
          "Cannot start an embedded PostgreSQL (as root it runs under 'unshare -U', which needs"
              + " user namespaces). Set "
              + ExternalServer.SETTING
              + " to a JDBC URL with superuser credentials to use an existing server (16 or newer).",
          e);
    }
  }

  private static Path dataDirectory(EmbeddedPostgres process) throws SQLException {
    try (var connection = process.getPostgresDatabase().getConnection();
        var statement = connection.createStatement();
        var row = statement.executeQuery("SHOW data_directory")) {
      row.next();
      return Path.of(row.getString(1));
    }
  }

  long postmasterPid() {
    try (var lines = Files.lines(data.resolve("postmaster.pid"))) {
      return lines.findFirst().map(Long::parseLong).orElseThrow();
    } catch (IOException e) {
      throw new UncheckedIOException("No postmaster.pid: the server is not running", e);
    }
  }

  /**
   * Restarts the server on the same port, with the same settings.
   *
   * @param mode the pg_ctl shutdown mode: "fast" writes a checkpoint, and "immediate" does not
   */
  void restart(String mode) {
    restart(mode, () -> {});
  }

  /** Crashes the server, copies its data directory and restarts the server. */
  void backUp() {
    restart("immediate", () -> copy(data, backup()));
  }

  /** Crashes the server and restarts it from the last backup. */
  void restore() {
    if (!Files.exists(backup())) {
      throw new IllegalStateException("There is no backup");
    }
    restart("immediate", () -> copy(backup(), data));
  }

  /**
   * Crashes the server, starts the last backup as a standby on the same port, and promotes that
   * standby.
   */
  void promoteBackup() {
    try {
      Files.writeString(backup().resolve("standby.signal"), "");
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    restore();
    run(pgCtl(), "promote");
  }

  private Path pgCtl() {
    String postgres =
        ProcessHandle.of(postmasterPid()).orElseThrow().info().command().orElseThrow();
    return Path.of(postgres).resolveSibling("pg_ctl");
  }

  private Path backup() {
    return data.resolveSibling(data.getFileName() + "-backup");
  }

  private void restart(String mode, Runnable whileStopped) {
    // Locate pg_ctl first, because its path is derived from the running server process.
    Path pgCtl = pgCtl();
    run(pgCtl, "stop", "-m", mode);
    whileStopped.run();
    // Unlike "start", "restart" reuses the server's previous command-line options.
    run(pgCtl, "restart", "-l", data.resolve("restart.log").toString());
  }

  private static void copy(Path from, Path to) {
    delete(to);
    try (var files = Files.walk(from)) {
      for (Path file : (Iterable<Path>) files::iterator) {
        Files.copy(file, to.resolve(from.relativize(file)), StandardCopyOption.COPY_ATTRIBUTES);
      }
    } catch (IOException e) {
      throw new UncheckedIOException("Cannot copy " + from, e);
    }
  }

  static void delete(Path directory) {
    if (Files.exists(directory)) {
      try (var files = Files.walk(directory)) {
        for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
          Files.delete(file);
        }
      } catch (IOException e) {
        throw new UncheckedIOException("Cannot delete " + directory, e);
      }
    }
  }

  private void run(Path pgCtl, String... arguments) {
    List<String> command = new ArrayList<>();
    if ("root".equals(System.getProperty("user.name"))) {
      command.addAll(List.of("unshare", "-U")); // PostgreSQL refuses to run with user ID 0
    }
    command.add(pgCtl.toString());
    command.addAll(List.of(arguments));
    command.addAll(List.of("-D", data.toString(), "-w", "-t", Long.toString(TIMEOUT.toSeconds())));
    run(new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(Redirect.DISCARD));
  }

  private void run(ProcessBuilder command) {
    try {
      Process running = command.start();
      if (!running.waitFor(TIMEOUT.toSeconds(), TimeUnit.SECONDS) || running.exitValue() != 0) {
        running.destroy();
        throw new IllegalStateException(
            "Failed: " + command.command() + "; see " + data.resolve("restart.log"));
      }
    } catch (IOException e) {
      throw new UncheckedIOException("Cannot run " + command.command(), e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("Interrupted during " + command.command(), e);
    }
  }

  @Override
  public void configure(BaseDataSource source) {
    source.setServerNames(new String[] {"localhost"});
    source.setPortNumbers(new int[] {process.getPort()});
    source.setUser("postgres");
  }

  @Override
  public Map<String, String> facts() {
    return Map.of("kind", "embedded");
  }

  @Override
  public boolean isDisposable() {
    return true;
  }

  @Override
  public void close() {
    try {
      process.close();
      delete(backup());
    } catch (IOException e) {
      throw new UncheckedIOException("Cannot stop " + this, e);
    }
  }

  @Override
  public String toString() {
    return "embedded PostgreSQL on port " + process.getPort();
  }
}
