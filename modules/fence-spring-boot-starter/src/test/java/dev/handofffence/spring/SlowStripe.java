package dev.handofffence.spring;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import dev.handofffence.test.FakeStripe;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/**
 * A proxy for {@link FakeStripe} that can hold back responses, so that a fault strikes after a
 * charge and before its record. Thread-safe.
 */
final class SlowStripe implements AutoCloseable {

  private final HttpClient client =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private final ExecutorService threads = Executors.newCachedThreadPool();
  private final FakeStripe stripe;
  private final HttpServer server;
  private List<String> customers = List.of();
  private int held;

  SlowStripe(FakeStripe stripe) throws IOException {
    this.stripe = stripe;
    server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.setExecutor(threads);
    server.createContext("/", this::forward);
    server.start();
  }

  String url() {
    return "http://localhost:" + server.getAddress().getPort();
  }

  /** Holds the responses to the charges of these tenants, and releases all others. */
  synchronized void holdResponsesOf(List<String> tenants) {
    customers = tenants.stream().map(tenant -> "customer=cus_" + tenant).toList();
    held = 0;
    notifyAll();
  }

  void release() {
    holdResponsesOf(List.of());
  }

  /** Returns the number of card payments whose response is being held. */
  synchronized int heldCardPayments() {
    return held;
  }

  private void forward(HttpExchange exchange) throws IOException {
    try (exchange) {
      String form = new String(exchange.getRequestBody().readAllBytes(), UTF_8);
      HttpRequest.Builder request =
          HttpRequest.newBuilder(URI.create(stripe.url() + exchange.getRequestURI()))
              .method(exchange.getRequestMethod(), BodyPublishers.ofString(form));
      String key = exchange.getRequestHeaders().getFirst("Idempotency-Key");
      if (key != null) {
        request.header("Idempotency-Key", key);
      }
      HttpResponse<byte[]> response = client.send(request.build(), BodyHandlers.ofByteArray());
      awaitRelease(form);
      response
          .headers()
          .firstValue("Idempotent-Replayed")
          .ifPresent(value -> exchange.getResponseHeaders().add("Idempotent-Replayed", value));
      exchange.sendResponseHeaders(response.statusCode(), response.body().length);
      exchange.getResponseBody().write(response.body());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private synchronized void awaitRelease(String form) throws InterruptedException {
    if (isHeld(form) && form.contains("pm_card")) {
      held++;
    }
    while (isHeld(form)) {
      wait();
    }
  }

  private boolean isHeld(String form) {
    return customers.stream().anyMatch(form::contains);
  }

  @Override
  public void close() {
    server.stop(0);
    threads.shutdownNow();
  }
}
