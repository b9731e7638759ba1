package shop;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;

/** A fake HTTP payment provider with idempotency keys, latency and simulated outages. */
final class Bank implements AutoCloseable {

  private static final long LATENCY_NANOS = Duration.ofMillis(200).toNanos();

  private final HttpServer server;
  private final ExecutorService threads = Executors.newCachedThreadPool();
  private final Map<String, String> charges = new ConcurrentHashMap<>();
  private final AtomicInteger calls = new AtomicInteger();
  private volatile boolean isDown;

  private Bank(HttpServer server) {
    this.server = server;
  }

  /** Starts the server on a local port, or on a free port if {@code port} is 0. */
  static Bank start(int port) throws IOException {
    HttpServer server =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), port), 0);
    Bank bank = new Bank(server);
    server.setExecutor(bank.threads);
    server.createContext("/charges", bank::charge);
    server.createContext("/down", exchange -> bank.setDown(exchange, true));
    server.createContext("/up", exchange -> bank.setDown(exchange, false));
    server.start();
    return bank;
  }

  String url() {
    return "http://localhost:" + server.getAddress().getPort();
  }

  private void charge(HttpExchange exchange) throws IOException {
    String key = exchange.getRequestHeaders().getFirst("Idempotency-Key");
    if (key == null) {
      respond(exchange, 200, calls + " calls, " + charges.size() + " charges\n");
      return;
    }
    calls.incrementAndGet();
    LockSupport.parkNanos(LATENCY_NANOS);
    if (isDown) {
      respond(exchange, 503, "");
    } else {
      respond(exchange, 200, charges.computeIfAbsent(key, k -> "ch_" + (charges.size() + 1)));
    }
  }

  private void setDown(HttpExchange exchange, boolean value) throws IOException {
    isDown = value;
    respond(exchange, 200, value ? "The bank is down\n" : "The bank is back\n");
  }

  private static void respond(HttpExchange exchange, int status, String text) throws IOException {
    byte[] body = text.getBytes(StandardCharsets.UTF_8);
    exchange.sendResponseHeaders(status, body.length == 0 ? -1 : body.length);
    exchange.getResponseBody().write(body);
    exchange.close();
  }

  @Override
  public void close() {
    server.stop(0);
    threads.shutdown();
  }
}
