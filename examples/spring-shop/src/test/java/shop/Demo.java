package shop;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import dev.handofffence.postgres.LocalPostgres;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.Map;
import shop.payouts.StubBank;
import shop.sellers.StubFileBank;

/** Runs a database, the fake providers and two shop instances until Enter is pressed. */
final class Demo {

  private Demo() {}

  public static void main(String[] arguments) throws Exception {
    HttpServer controls = HttpServer.create(new InetSocketAddress("localhost", 8090), 0);
    controls.start();
    try (LocalPostgres postgres = LocalPostgres.launch(Map.of());
        Providers providers = Providers.start();
        StubBank bank = new StubBank();
        StubFileBank fileBank = new StubFileBank()) {
      controls.createContext("/", exchange -> control(providers, bank, exchange));
      controls.createContext("/files", exchange -> control(fileBank, exchange));
      String database = ShopProcess.createDatabase(postgres);
      String[] options = {
        "-Dbank.url=" + bank.url(),
        "-Dbank.webhook-secret=" + bank.webhookSecret(),
        "-Dbank.files-url=" + fileBank.url(),
        "-Dbank.cut-off=0 * * * * *",
        "-Dbank.report-time=* * * * *"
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
      respond(
          exchange,
          "calls: %d, charges: %d, refunds: %d, receipts: %d, transfers: %d%n"
              .formatted(
                  providers.stripe().requests(),
                  providers.charges(),
                  providers.stripe().refunds().size(),
                  providers.mail().messages().size(),
                  bank.transfers().size()));
    }
  }

  /**
   * Executes the files for {@code /files/next-day}, and returns the first seller's payments for
   * {@code /files/return}. Responds with the size of each file.
   */
  private static void control(StubFileBank bank, HttpExchange exchange) throws IOException {
    try (exchange) {
      String path = exchange.getRequestURI().getPath();
      if (path.equals("/files/next-day")) {
        bank.nextDay();
      } else if (path.equals("/files/return")) {
        bank.returnPayments("XX00SELLER1");
      }
      respond(exchange, "transfers in each file: %s%n".formatted(bank.fileSizes()));
    }
  }

  private static void respond(HttpExchange exchange, String text) throws IOException {
    byte[] body = text.getBytes(UTF_8);
    exchange.sendResponseHeaders(200, body.length);
    exchange.getResponseBody().write(body);
  }
}
