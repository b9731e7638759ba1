package dev.handofffence.console;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.handofffence.console.ConsoleUser.Permission;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.Optional;
import java.util.Set;
import org.postgresql.ds.PGSimpleDataSource;

/**
 * Runs the console in a separate JVM, so that a test can kill it. All console processes that this
 * class starts sign their HTML forms with the same secret, so a form from one process can be
 * submitted to another.
 */
record ConsoleProcess(Process process, int port) implements AutoCloseable {

  private static final byte[] SECRET = "the same in each of the processes".getBytes(UTF_8);

  /**
   * Starts a console for the JDBC URL in the first argument, and prints the console's HTTP port.
   */
  public static void main(String[] arguments) throws IOException {
    PGSimpleDataSource operator = new PGSimpleDataSource();
    operator.setUrl(arguments[0]);
    ConsoleServer server =
        ConsoleServer.start(
            FenceConsole.of(operator).secret(SECRET),
            new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
            ConsoleFixture.BASE,
            headers -> Optional.of(ConsoleUser.of("anna", Set.of(Permission.OPERATE))));
    System.out.println(server.address().getPort());
  }

  static ConsoleProcess start(String url) throws IOException {
    Process process =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                "-Dorg.jooq.no-logo=true",
                "-Dorg.jooq.no-tips=true",
                "-cp",
                System.getProperty("java.class.path"),
                ConsoleProcess.class.getName(),
                url)
            .redirectError(ProcessBuilder.Redirect.INHERIT)
            .start();
    return new ConsoleProcess(process, Integer.parseInt(process.inputReader().readLine()));
  }

  void kill() {
    process.destroyForcibly().onExit().join();
  }

  @Override
  public void close() {
    kill();
  }
}
