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
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
    name = "console",
    description = {
      "Serves the web console on localhost until you press Ctrl-C.",
      "Keep the printed URL secret: any local user who has it can use the console."
    })
@SuppressWarnings("NullAway.Init") // picocli sets the fields
final class ConsoleCommand extends StoreCommand {

  private static final int CONNECTIONS = 4;

  @Option(
      names = "--listen",
      paramLabel = "PORT",
      defaultValue = "7077",
      description = "Port to listen on (default: ${DEFAULT-VALUE}). Use 0 for any free port.")
  private int port;

  @Option(names = "--read-only", description = "Disables all actions.")
  private boolean isReadOnly;

  @Option(names = "--payloads", description = "Shows payloads, results and headers.")
  private boolean hasPayloads;

  @Option(
      names = "--actor",
      paramLabel = "NAME",
      description = "The name recorded for auditing (default: the OS user).")
  private @Nullable String actor;

  @Override
  public Integer call() throws IOException, InterruptedException {
    String path = "/" + Passwords.next();
    HikariConfig pool = new HikariConfig();
    pool.setDataSource(database.dataSource());
    pool.setMaximumPoolSize(CONNECTIONS);
    try (HikariDataSource connections = new HikariDataSource(pool);
        ConsoleServer server = serve(connections, path)) {
      out().println("http://localhost:" + server.address().getPort() + path + "/");
      new CountDownLatch(1).await();
    }
    return Exit.OK;
  }

  private ConsoleServer serve(HikariDataSource connections, String path) throws IOException {
    Set<Permission> permissions = EnumSet.noneOf(Permission.class);
    if (!isReadOnly) {
      permissions.add(Permission.OPERATE);
    }
    if (hasPayloads) {
      permissions.add(Permission.READ_PAYLOADS);
    }
    ConsoleUser user =
        new ConsoleUser(actor == null ? System.getProperty("user.name") : actor, permissions);
    return ConsoleServer.start(
        FenceConsole.of(connections),
        new InetSocketAddress(InetAddress.getLoopbackAddress(), port),
        path,
        headers -> Optional.of(user));
  }
}
