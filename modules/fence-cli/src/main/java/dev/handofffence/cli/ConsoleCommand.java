package dev.handofffence.cli;

import com.zaxxer.hikari.HikariConfig;
import com.zaxxer.hikari.HikariDataSource;
import dev.handofffence.console.ConsoleServer;
import dev.handofffence.console.ConsoleUser;
import dev.handofffence.console.ConsoleUser.Permission;
import dev.handofffence.console.FenceConsole;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.EnumSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Serves the console to the person who has typed the command. */
@Command(
    name = "console",
    description = {
      "Serves the pages for people on call, to this machine alone. Ends with Ctrl-C.",
      "The address that it prints is a secret: with it, other users of the machine could decide too."
    })
@SuppressWarnings("NullAway.Init") // picocli sets the fields
final class ConsoleCommand extends StoreCommand {

  private static final int CONNECTIONS = 4;

  @Option(
      names = "--listen",
      paramLabel = "PORT",
      defaultValue = "7077",
      description = "Port on this machine; ${DEFAULT-VALUE}. 0 takes any that is free.")
  private int port;

  @Option(names = "--read-only", description = "Only shows; nothing can be decided.")
  private boolean isReadOnly;

  @Option(names = "--payloads", description = "Shows payloads, results and headers as well.")
  private boolean hasPayloads;

  @Option(
      names = "--actor",
      paramLabel = "NAME",
      description = "Who decides; your name on this machine by default.")
  private @Nullable String actor;

  @Override
  public Integer call() throws IOException, InterruptedException {
    String path = "/" + Passwords.next();
    HikariConfig pool = new HikariConfig();
    pool.setDataSource(login.dataSource());
    pool.setMaximumPoolSize(CONNECTIONS);
    try (HikariDataSource connections = new HikariDataSource(pool);
        ConsoleServer server = serve(connections, path)) {
      out().println("http://localhost:" + server.address().getPort() + path + "/");
      new CountDownLatch(1).await();
    }
    return Exit.DONE;
  }

  private ConsoleServer serve(HikariDataSource connections, String path) throws IOException {
    Set<Permission> rights = EnumSet.noneOf(Permission.class);
    if (!isReadOnly) {
      rights.add(Permission.OPERATE);
    }
    if (hasPayloads) {
      rights.add(Permission.READ_PAYLOADS);
    }
    ConsoleUser user =
        new ConsoleUser(actor == null ? System.getProperty("user.name") : actor, rights);
    return ConsoleServer.start(
        FenceConsole.of(connections),
        new InetSocketAddress(InetAddress.getLoopbackAddress(), port),
        path,
        headers -> isForThisMachine(headers) ? Optional.of(user) : Optional.empty());
  }

  /** A page elsewhere whose name leads to this machine is another site, and is refused. */
  static boolean isForThisMachine(Map<String, String> headers) {
    return headers.getOrDefault("host", "").matches("(localhost|127\\.0\\.0\\.1|\\[::1])(:\\d+)?");
  }
}
