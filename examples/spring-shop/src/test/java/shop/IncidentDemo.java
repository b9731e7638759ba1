package shop;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import com.zaxxer.hikari.HikariDataSource;
import dev.handofffence.console.ConsoleServer;
import dev.handofffence.console.ConsoleUser;
import dev.handofffence.console.ConsoleUser.Permission;
import dev.handofffence.console.FenceConsole;
import dev.handofffence.postgres.LocalPostgres;
import dev.handofffence.worker.Worker;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import javax.sql.DataSource;
import org.slf4j.LoggerFactory;

/** Serves the console during a simulated incident, in a temporary database. */
final class IncidentDemo {

  private static final int PORT = 7077;

  private IncidentDemo() {}

  public static void main(String[] arguments) throws IOException {
    // The console shows the simulated failures; their stack traces would flood the terminal.
    ((Logger) LoggerFactory.getLogger("dev.handofffence")).setLevel(Level.OFF);
    try (LocalPostgres postgres = LocalPostgres.launch(Map.of("synchronous_commit", "on"));
        HikariDataSource pool = new HikariDataSource()) {
      pool.setDataSource(postgres.dataSource("postgres", "postgres"));
      System.out.println("Replaying an hour of orders...");
      Incident incident = Incident.replay(pool, 60);
      Worker worker = incident.worker().start();
      try (worker;
          ConsoleServer console = serve(pool)) {
        System.out.printf("Console: http://localhost:%d/%n", console.address().getPort());
        System.out.printf(
            "CLI: PGPASSFILE='%s' fence stats --url '%s'%n",
            postgres.passwordFile(), postgres.jdbcUrl("postgres", "postgres"));
        BufferedReader input =
            new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        System.out.println("Press Enter to end the outage.");
        input.readLine();
        incident.recover();
        System.out.println("The providers have recovered. Press Enter to stop.");
        input.readLine();
      }
    }
  }

  private static ConsoleServer serve(DataSource database) throws IOException {
    ConsoleUser user = ConsoleUser.of("on-call", Set.of(Permission.values()));
    return ConsoleServer.start(
        FenceConsole.of(database),
        new InetSocketAddress(InetAddress.getLoopbackAddress(), PORT),
        "",
        headers -> Optional.of(user));
  }
}
