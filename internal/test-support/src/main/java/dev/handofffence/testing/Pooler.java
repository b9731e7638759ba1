package dev.handofffence.testing;

import dev.handofffence.postgres.Ports;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.ProcessBuilder.Redirect;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.postgresql.ds.common.BaseDataSource;

/**
 * Runs PgBouncer in transaction mode in front of the test server. Tests connect through PgBouncer
 * when they use a restricted role. To enable PgBouncer, set the system property {@code
 * fence.test.pooler=pgbouncer}.
 *
 * <p>The server must use trust authentication for local connections, as the embedded server does.
 */
final class Pooler implements AutoCloseable {

  static final String SETTING = "fence.test.pooler";

  private static final Duration TIMEOUT = Duration.ofMinutes(5);

  private final Process process;
  private final int port;

  private Pooler(Process process, int port) {
    this.process = process;
    this.port = port;
  }

  static boolean isEnabled() {
    String configured = System.getProperty(SETTING, "");
    if (configured.isEmpty() || configured.equals("pgbouncer")) {
      return !configured.isEmpty();
    }
    throw new IllegalArgumentException(
        SETTING + " is '" + configured + "'; expected pgbouncer or nothing");
  }

  /**
   * Starts PgBouncer from the PATH.
   *
   * @param server a data source for the PostgreSQL server. PgBouncer connects as this data source's
   *     user to look up the credentials of other roles.
   */
  static Pooler start(BaseDataSource server) {
    try {
      int port = Ports.reserve();
      Path folder = Files.createTempDirectory("fence-pgbouncer");
      Path configuration = folder.resolve("pgbouncer.ini");
      Files.writeString(configuration, configuration(server, port));
      Process process =
          new ProcessBuilder(command(folder, configuration))
              .redirectErrorStream(true)
              .redirectOutput(Redirect.to(folder.resolve("pgbouncer.log").toFile()))
              .start();
      Pooler pooler = new Pooler(process, port);
      pooler.awaitListening(folder);
      return pooler;
    } catch (IOException e) {
      throw new UncheckedIOException("Cannot start pgbouncer; is it on the PATH?", e);
    }
  }

  /**
   * Returns the command that starts PgBouncer. PgBouncer cannot run as root. If the tests run as
   * root, the command therefore switches to the user {@code nobody}.
   */
  private static List<String> command(Path folder, Path configuration) {
    List<String> command = new ArrayList<>(List.of("pgbouncer"));
    if ("root".equals(System.getProperty("user.name"))) {
      command.addAll(List.of("-u", "nobody"));
      configuration.toFile().setReadable(true, false);
      folder.toFile().setExecutable(true, false);
    }
    command.add(configuration.toString());
    return command;
  }

  private static String configuration(BaseDataSource server, int port) {
    return """
    [databases]
    * = host=%s port=%d
    [pgbouncer]
    listen_addr = 127.0.0.1
    listen_port = %d
    unix_socket_dir =
    pool_mode = transaction
    auth_type = trust
    auth_user = %s
    auth_query = SELECT usename, passwd FROM pg_catalog.pg_shadow WHERE usename = $1
    max_client_conn = 1000
    default_pool_size = 40
    ignore_startup_parameters = extra_float_digits
    """
        .formatted(server.getServerNames()[0], server.getPortNumbers()[0], port, server.getUser());
  }

  private void awaitListening(Path folder) throws IOException {
    long deadline = System.nanoTime() + TIMEOUT.toNanos();
    while (!isListening()) {
      if (!process.isAlive() || System.nanoTime() > deadline) {
        process.destroy();
        throw new IOException(
            "pgbouncer is not listening: " + Files.readString(folder.resolve("pgbouncer.log")));
      }
      Thread.onSpinWait();
    }
  }

  private boolean isListening() {
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
      return socket.isConnected();
    } catch (IOException e) {
      return false;
    }
  }

  /**
   * Routes a data source through PgBouncer. Also disables server-side prepared statements, which
   * PgBouncer supports only from version 1.21.
   */
  void configure(BaseDataSource source) {
    source.setServerNames(new String[] {"127.0.0.1"});
    source.setPortNumbers(new int[] {port});
    source.setPrepareThreshold(0);
  }

  /** Returns the pooler's name and version. */
  String version() {
    try {
      Process versionCommand = new ProcessBuilder("pgbouncer", "--version").start();
      String text =
          new String(versionCommand.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
      return text.lines().findFirst().orElse("pgbouncer");
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public void close() {
    process.destroy();
  }
}
