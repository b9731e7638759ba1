package shop;

import io.zonky.test.db.postgres.embedded.EmbeddedPostgres;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** Runs a database, a bank and two shop instances until Enter is pressed. */
final class Demo {

  private static final int BANK = 8090;

  private Demo() {}

  public static void main(String[] arguments) throws Exception {
    try (EmbeddedPostgres postgres = EmbeddedPostgres.builder().start();
        Bank bank = Bank.start(BANK)) {
      createDatabase(postgres);
      String database = postgres.getJdbcUrl("shop", "shop");
      try (Shop one = Shop.start(8081, database, bank.url());
          Shop other = Shop.start(8082, database, bank.url())) {
        one.awaitStart();
        other.awaitStart();
        System.out.println("See docs/spring-shop.md for things to try. Press Enter to stop.");
        int ignored = System.in.read();
      }
    }
  }

  /** Uses a role without superuser privileges, as in production. */
  private static void createDatabase(EmbeddedPostgres postgres) throws SQLException {
    try (Connection connection = postgres.getPostgresDatabase().getConnection();
        Statement statement = connection.createStatement()) {
      statement.execute("create role shop login");
      statement.execute(
          "alter role shop set synchronous_commit = on"); // embedded servers have it off
      statement.execute("create database shop owner shop");
    }
  }

  /** A shop instance in a child process. */
  private record Shop(int port, Process process) implements AutoCloseable {

    static Shop start(int port, String database, String bank) throws IOException {
      List<String> command =
          List.of(
              Path.of(System.getProperty("java.home"), "bin", "java").toString(),
              "-XX:TieredStopAtLevel=1",
              "-cp",
              System.getProperty("java.class.path"),
              ShopApplication.class.getName(),
              "--server.port=" + port,
              "--spring.datasource.url=" + database,
              "--bank.url=" + bank,
              "--spring.main.banner-mode=off",
              "--management.endpoints.web.exposure.include=*",
              "--management.endpoint.health.show-details=always");
      return new Shop(port, new ProcessBuilder(command).inheritIO().start());
    }

    void awaitStart() throws InterruptedException {
      while (!responses()) {
        if (process.waitFor(200, TimeUnit.MILLISECONDS)) {
          throw new IllegalStateException("The shop on port " + port + " has not started");
        }
      }
      System.out.printf("Shop on port %d has the process id %d%n", port, process.pid());
    }

    private boolean responses() throws InterruptedException {
      URI health = URI.create("http://localhost:" + port + "/actuator/health");
      try {
        return HttpClient.newHttpClient()
                .send(HttpRequest.newBuilder(health).build(), BodyHandlers.discarding())
                .statusCode()
            == 200;
      } catch (IOException e) {
        return false;
      }
    }

    /** Kills the process, because a frozen process does not handle SIGTERM. */
    @Override
    public void close() {
      process.destroy();
      process.onExit().completeOnTimeout(process, 15, TimeUnit.SECONDS).join();
      process.destroyForcibly();
    }
  }
}
