package shop;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import dev.handofffence.postgres.LocalPostgres;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.Map;
import shop.payouts.StubBank;

/** Runs a database, the fake providers and two shop instances until Enter is pressed. */
final class Demo {

  private Demo() {}

  public static void main(String[] arguments) throws Exception {
    HttpServer controls = HttpServer.create(new InetSocketAddress("localhost", 8090), 0);
    controls.start();
    try (LocalPostgres postgres = LocalPostgres.launch(Map.of());
        Providers providers = Providers.start();
        StubBank bank = new StubBank()) {
      controls.createContext("/", exchange -> control(providers, bank, exchange));
      String database = ShopProcess.createDatabase(postgres);
      String[] options = {
        "-Dbank.url=" + bank.url(), "-Dbank.webhook-secret=" + bank.webhookSecret()
      };
      try (ShopProcess first = ShopProcess.start(8081, database, providers, options);
          ShopProcess second = ShopProcess.start(8082, database, providers, options)) {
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

  /**
   * Starts an outage for {@code /down}, ends it for {@code /up}, and pays the bank's transfers for
   * {@code /settle}. Responds with the ledger.
   */
  private static void control(Providers providers, StubBank bank, HttpExchange exchange)
      throws IOException {
    try (exchange) {
      String path = exchange.getRequestURI().getPath();
      if (path.equals("/down") || path.equals("/up")) {
        providers.stripe().setDown(path.equals("/down"));
      } else if (path.equals("/settle")) {
        bank.settle("paid");
        bank.sendEvents("http://localhost:8081");
      }
      byte[] ledger =
          "calls: %d, charges: %d, refunds: %d, receipts: %d, transfers: %d%n"
              .formatted(
                  providers.stripe().requests(),
                  providers.charges(),
                  providers.stripe().refunds().size(),
                  providers.mail().messages().size(),
                  bank.transfers().size())
              .getBytes(UTF_8);
      exchange.sendResponseHeaders(200, ledger.length);
      exchange.getResponseBody().write(ledger);
    }
  }
}
