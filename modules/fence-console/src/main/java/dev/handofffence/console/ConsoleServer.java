package dev.handofffence.console;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Serves a console with the JDK's HTTP server. It does not authenticate users: bind it to the
 * loopback interface or put it behind an authenticating proxy.
 */
public final class ConsoleServer implements AutoCloseable {

  private static final int THREADS = 8;
  private static final int MAX_FORM_BYTES = 100_000;
  private static final long SHUTDOWN_TIMEOUT_SECONDS = 5;

  private final HttpServer server;
  private final ExecutorService threads;

  private ConsoleServer(HttpServer server, ExecutorService threads) {
    this.server = server;
    this.threads = threads;
  }

  /**
   * Starts a server.
   *
   * @param console the console to serve
   * @param address the address to bind; port 0 selects a free port
   * @param basePath the mount path, such as {@code /fence}; empty for the root
   * @param users maps request headers, with lowercase names, to a user; an empty result yields
   *     status 403
   * @return the running server
   * @throws IOException if the address cannot be bound
   */
  public static ConsoleServer start(
      FenceConsole console,
      InetSocketAddress address,
      String basePath,
      Function<Map<String, String>, Optional<ConsoleUser>> users)
      throws IOException {
    HttpServer server = HttpServer.create(address, 0);
    ExecutorService threads = Executors.newFixedThreadPool(THREADS);
    server.setExecutor(threads);
    server.createContext(
        basePath.isEmpty() ? "/" : basePath,
        exchange -> {
          try (exchange) {
            handle(console, basePath, users, exchange);
          }
        });
    server.start();
    return new ConsoleServer(server, threads);
  }

  /** {@return the bound address} */
  public InetSocketAddress address() {
    return server.getAddress();
  }

  /** Stops the server and waits up to five seconds for running handlers. */
  @Override
  public void close() {
    server.stop(0);
    threads.shutdown();
    try {
      if (!threads.awaitTermination(SHUTDOWN_TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
        threads.shutdownNow();
      }
    } catch (InterruptedException e) {
      threads.shutdownNow();
      Thread.currentThread().interrupt();
    }
  }

  private static void handle(
      FenceConsole console,
      String basePath,
      Function<Map<String, String>, Optional<ConsoleUser>> users,
      HttpExchange exchange)
      throws IOException {
    Map<String, String> headers = new HashMap<>();
    exchange
        .getRequestHeaders()
        .forEach((name, values) -> headers.put(name.toLowerCase(Locale.ROOT), values.get(0)));
    Optional<ConsoleUser> user = users.apply(headers);
    if (user.isEmpty()) {
      exchange.sendResponseHeaders(403, -1);
      return;
    }
    byte[] form = exchange.getRequestBody().readNBytes(MAX_FORM_BYTES + 1);
    if (form.length > MAX_FORM_BYTES) {
      exchange.sendResponseHeaders(413, -1);
      return;
    }
    URI uri = exchange.getRequestURI();
    Map<String, String> parameters = new HashMap<>();
    addParameters(parameters, uri.getRawQuery());
    addParameters(parameters, new String(form, StandardCharsets.UTF_8));
    ConsoleResponse response =
        console.handle(
            new ConsoleRequest(
                exchange.getRequestMethod(),
                basePath,
                uri.getPath().substring(basePath.length()),
                headers,
                parameters,
                Map.of(),
                user.get()));
    response.headers().forEach(exchange.getResponseHeaders()::set);
    boolean hasBody = response.body().length > 0 && !exchange.getRequestMethod().equals("HEAD");
    exchange.sendResponseHeaders(response.status(), hasBody ? response.body().length : -1);
    if (hasBody) {
      exchange.getResponseBody().write(response.body());
    }
  }

  private static void addParameters(Map<String, String> parameters, @Nullable String encoded) {
    if (encoded == null || encoded.isEmpty()) {
      return;
    }
    for (String pair : encoded.split("&", -1)) {
      int equals = pair.indexOf('=');
      if (equals > 0) {
        parameters.putIfAbsent(
            decode(pair.substring(0, equals)), decode(pair.substring(equals + 1)));
      }
    }
  }

  private static String decode(String text) {
    return URLDecoder.decode(text, StandardCharsets.UTF_8);
  }
}
