package shop;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import dev.handofffence.postgres.LocalPostgres;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.Map;

/** Runs a database, the fake providers and two shop instances until Enter is pressed. */
final class Demo {

  private Demo() {}

  public static void main(String[] arguments) throws Exception {
    HttpServer controls = HttpServer.create(new InetSocketAddress("localhost", 8090), 0);
    controls.start();
    try (LocalPostgres postgres = LocalPostgres.launch(Map.of());
        Providers providers = Providers.start()) {
      controls.createContext("/", exchange -> control(providers, exchange));
      String database = ShopProcess.createDatabase(postgres);
      try (ShopProcess first = ShopProcess.start(8081, database, providers);
          ShopProcess second = ShopProcess.start(8082, database, providers)) {
        first.awaitStart();
        second.awaitStart();
        System.out.println(
            "See examples/spring-shop/README.md for things to try. Press Enter to stop.");
        int ignored = System.in.read();
      }
    } finally {
      controls.stop(0);
    }
  }

  /** Starts an outage for {@code /down} and ends it for {@code /up}. Responds with the ledger. */
  private static void control(Providers providers, HttpExchange exchange) throws IOException {
    try (exchange) {
      String path = exchange.getRequestURI().getPath();
      if (path.equals("/down") || path.equals("/up")) {
        providers.stripe().setDown(path.equals("/down"));
      }
      byte[] ledger =
          "calls: %d, charges: %d, refunds: %d, receipts: %d%n"
              .formatted(
                  providers.stripe().requests(),
                  providers.charges(),
                  providers.stripe().refunds().size(),
                  providers.mail().messages().size())
              .getBytes(UTF_8);
      exchange.sendResponseHeaders(200, ledger.length);
      exchange.getResponseBody().write(ledger);
    }
  }
}
