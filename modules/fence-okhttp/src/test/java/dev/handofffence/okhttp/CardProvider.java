package dev.handofffence.okhttp;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/** A payment provider without idempotency keys. Every complete request is a charge. */
final class CardProvider implements AutoCloseable {

  static {
    // By default, the server closes the connection of a stopped worker after 30 seconds.
    System.setProperty("sun.net.httpserver.idleInterval", "3600");
  }

  private final List<String> ledger = new CopyOnWriteArrayList<>();
  private final ExecutorService threads = Executors.newCachedThreadPool();
  private final HttpServer server;

  CardProvider() {
    try {
      server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 100);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    server.setExecutor(threads);
    server.createContext("/", this::handle);
    server.start();
  }

  /** Returns the address of an action: {@code charge}, {@code redirect} or {@code find}. */
  String url(String action, String order) {
    return url() + "/" + action + "/" + order;
  }

  String url() {
    return "http://127.0.0.1:" + server.getAddress().getPort();
  }

  int charges(String order) {
    return Collections.frequency(ledger, order);
  }

  private void handle(HttpExchange exchange) throws IOException {
    try (exchange) {
      String[] path = exchange.getRequestURI().getPath().split("/", -1);
      String order = path[2];
      exchange.getRequestBody().readAllBytes(); // throws if the body is incomplete
      int status = 200;
      switch (path[1]) {
        case "find" -> status = charges(order) > 0 ? 200 : 404;
        case "redirect" -> {
          ledger.add(order);
          exchange.getResponseHeaders().set("Location", url("charge", order));
          status = 307;
        }
        default -> ledger.add(order);
      }
      byte[] response = ("ch_" + order).getBytes(UTF_8);
      exchange.getResponseHeaders().set("Connection", "close");
      exchange.sendResponseHeaders(status, response.length);
      exchange.getResponseBody().write(response);
    }
  }

  @Override
  public void close() {
    server.stop(0);
    threads.shutdown();
  }
}
