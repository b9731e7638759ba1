package dev.handofffence.quickstart;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import dev.handofffence.quickstart.Breakpoints.Point;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/**
 * The simulated payment provider. It charges the card for every request, even a repeated one, and
 * its records outlive the workers. The workers also reach the {@link Breakpoints} through it.
 */
final class ProviderServer implements AutoCloseable {

  static final String EXPIRED_CARD = "expired-card";

  private record Charge(String id, String key, String card) {}

  private final List<Charge> charges = new ArrayList<>();
  private final ExecutorService threads = Executors.newCachedThreadPool();
  private final Breakpoints breakpoints;
  private final HttpServer server;

  ProviderServer(Breakpoints breakpoints) throws IOException {
    this.breakpoints = breakpoints;
    server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.setExecutor(threads);
    server.createContext("/", this::handle);
    server.start();
  }

  URI url() {
    return URI.create("http://localhost:" + server.getAddress().getPort());
  }

  /** Returns how often a card has really been charged, whatever the library believes. */
  synchronized long chargesOf(String card) {
    return charges.stream().filter(charge -> charge.card().equals(card)).count();
  }

  /** Answers {@code /charge/KEY/CARD}, {@code /find/KEY} and {@code /pass/POINT}. */
  private void handle(HttpExchange exchange) throws IOException {
    try (exchange) {
      String[] path = exchange.getRequestURI().getPath().split("/", -1);
      switch (path[1]) {
        case "charge" -> charge(exchange, path[2], path[3]);
        case "find" -> {
          breakpoints.pass(Point.BEFORE_LOOKUP);
          respond(exchange, 200, String.join("\n", idsOf(path[2])));
        }
        case "pass" -> {
          breakpoints.pass(Point.valueOf(path[2]));
          respond(exchange, 200, "");
        }
        default -> respond(exchange, 404, "");
      }
    }
  }

  private void charge(HttpExchange exchange, String key, String card) throws IOException {
    if (card.equals(EXPIRED_CARD)) {
      respond(exchange, 402, "");
    } else {
      String id = addCharge(key, card);
      breakpoints.pass(Point.AFTER_CHARGE);
      respond(exchange, 200, id);
    }
  }

  private synchronized String addCharge(String key, String card) {
    String id = "ch_" + (charges.size() + 1);
    charges.add(new Charge(id, key, card));
    return id;
  }

  private synchronized List<String> idsOf(String key) {
    return charges.stream().filter(charge -> charge.key().equals(key)).map(Charge::id).toList();
  }

  private static void respond(HttpExchange exchange, int status, String body) throws IOException {
    // A request on a connection that the server has just closed would be an unintended fault.
    exchange.getResponseHeaders().set("Connection", "close");
    exchange.sendResponseHeaders(status, 0);
    exchange.getResponseBody().write(body.getBytes(UTF_8));
  }

  @Override
  public void close() {
    server.stop(0);
    threads.shutdownNow();
  }
}
