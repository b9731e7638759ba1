package shop.payouts;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.security.GeneralSecurityException;
import java.util.HexFormat;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import org.springframework.web.client.RestClient;
import tools.jackson.databind.json.JsonMapper;

/**
 * A bank without idempotency keys: every request creates a transfer. Two accounts simulate faults.
 * For {@code lost-response}, the bank creates the transfer but does not answer. For {@code
 * lost-request}, it does neither.
 */
public final class StubBank implements AutoCloseable {

  /** A line in the bank's books. */
  public record Entry(String id, String clientKey, String account, long cents, String status) {}

  private record Order(String clientKey, String account, long cents) {}

  private static final JsonMapper JSON = JsonMapper.shared();

  private final List<Entry> transfers = new CopyOnWriteArrayList<>();
  private final String secret = UUID.randomUUID().toString();
  private final HttpServer server;

  public StubBank() {
    try {
      server = HttpServer.create(new InetSocketAddress("localhost", 0), 0);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    server.createContext("/transfers", this::handle);
    server.start();
  }

  public String url() {
    return "http://localhost:" + server.getAddress().getPort();
  }

  public String webhookSecret() {
    return secret;
  }

  public List<Entry> transfers() {
    return List.copyOf(transfers);
  }

  /** Gives every transfer a new status, without telling the shop. */
  public void settle(String status) {
    transfers.replaceAll(
        each -> new Entry(each.id, each.clientKey, each.account, each.cents, status));
  }

  /** Sends an event for every transfer, and throws if the shop refuses one. */
  public void sendEvents(String shopUrl) {
    sendEvents(shopUrl, secret);
  }

  void sendEvents(String shopUrl, String signingKey) {
    RestClient webhook = RestClient.create(shopUrl + "/bank/webhook");
    for (Entry transfer : transfers) {
      byte[] event = JSON.writeValueAsBytes(transfer);
      webhook
          .post()
          .header("Content-Type", "application/json")
          .header("Bank-Signature", sign(event, signingKey))
          .body(event)
          .retrieve()
          .toBodilessEntity();
    }
  }

  void reset() {
    transfers.clear();
  }

  private void handle(HttpExchange exchange) throws IOException {
    try (exchange) {
      if (exchange.getRequestMethod().equals("GET")) {
        String key = exchange.getRequestURI().getQuery().replace("clientKey=", "");
        respond(
            exchange, 200, transfers.stream().filter(each -> each.clientKey.equals(key)).toList());
        return;
      }
      Order order = JSON.readValue(exchange.getRequestBody(), Order.class);
      if (order.account.equals("lost-request")) {
        return;
      }
      String id = "tr_" + UUID.randomUUID();
      Entry transfer = new Entry(id, order.clientKey, order.account, order.cents, "processing");
      transfers.add(transfer);
      if (!order.account.equals("lost-response")) {
        respond(exchange, 202, transfer);
      }
    }
  }

  private static void respond(HttpExchange exchange, int status, Object value) throws IOException {
    byte[] body = JSON.writeValueAsBytes(value);
    exchange.sendResponseHeaders(status, body.length);
    exchange.getResponseBody().write(body);
  }

  private static String sign(byte[] event, String key) {
    try {
      Mac mac = Mac.getInstance("HmacSHA256");
      mac.init(new SecretKeySpec(key.getBytes(UTF_8), mac.getAlgorithm()));
      return HexFormat.of().formatHex(mac.doFinal(event));
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException(e);
    }
  }

  @Override
  public void close() {
    server.stop(0);
  }
}
