package shop;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.Gson;
import com.stripe.net.Webhook;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.URLDecoder;
import java.security.GeneralSecurityException;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;

/**
 * A local server for the part of Stripe's v1 API that the shop uses. It stores and replays the
 * first response for each idempotency key.
 *
 * <p>The payment method selects the response: {@code pm_card_visa} succeeds, {@code pm_declined} is
 * declined, {@code pm_500} charges but returns HTTP 500, and any other name creates a PaymentIntent
 * whose status is the text after {@code pm_}.
 */
final class FakeStripe implements AutoCloseable {

  private static final String WEBHOOK_SECRET = "whsec_example";
  private static final Gson JSON = new Gson();

  private record Response(int status, String body) {}

  private record StoredResponse(Map<String, String> params, Response response) {}

  private final HttpServer server;
  private final Map<String, StoredResponse> responses = new HashMap<>();
  private final Map<String, Map<String, Object>> objects = new LinkedHashMap<>();
  private final Deque<Response> queuedErrors = new ArrayDeque<>();
  private int calls;
  private boolean isDown;
  private boolean dropsResponse;
  private int searchablePayments = Integer.MAX_VALUE;
  private String refundStatus = "succeeded";

  /** Starts the server on the given port, or on a free port if {@code port} is 0. */
  FakeStripe(int port) throws IOException {
    server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), port), 0);
    server.createContext("/", this::handle);
    server.start();
  }

  /** Returns the properties that connect a shop to this server. */
  String[] properties() {
    return new String[] {
      "stripe.url=http://localhost:" + server.getAddress().getPort(),
      "stripe.api-key=sk_test_example",
      "stripe.webhook-secret=" + WEBHOOK_SECRET
    };
  }

  synchronized void reset() {
    responses.clear();
    objects.clear();
    queuedErrors.clear();
    calls = 0;
    dropsResponse = false;
    searchablePayments = Integer.MAX_VALUE;
    refundStatus = "succeeded";
  }

  /** Makes the next POST fail. The request is not processed, and the response is not stored. */
  synchronized void failNextPost(int status, String type) {
    queuedErrors.add(error(status, Map.of("type", type)));
  }

  /** Makes the server process the next POST but close the connection without responding. */
  synchronized void dropNextResponse() {
    dropsResponse = true;
  }

  /** Adds a declined PaymentIntent whose idempotency key has expired. */
  synchronized void addDeclinedPayment(UUID providerKey) {
    Map<String, Object> payment = create("pi_", "payment_intent", "requires_payment_method");
    payment.put("metadata", Map.of("provider_key", providerKey.toString()));
    payment.put("last_payment_error", Map.of("code", "card_declined"));
  }

  /** Makes the search find only the given number of PaymentIntents, starting with the oldest. */
  synchronized void limitSearchIndex(int payments) {
    searchablePayments = payments;
  }

  synchronized void delayRefunds() {
    refundStatus = "pending";
  }

  /** Returns the number of POST requests. */
  synchronized int calls() {
    return calls;
  }

  long charges() {
    return succeeded("payment_intent");
  }

  long refunds() {
    return succeeded("refund");
  }

  private synchronized long succeeded(String type) {
    return objects.values().stream()
        .filter(o -> type.equals(o.get("object")) && "succeeded".equals(o.get("status")))
        .count();
  }

  /**
   * Changes the status of a PaymentIntent or refund, and returns the JSON of the resulting webhook
   * event.
   */
  synchronized String update(String id, String status) {
    Map<String, Object> object = Objects.requireNonNull(objects.get(id));
    object.put("status", status);
    if (status.equals("requires_payment_method")) {
      object.put("last_payment_error", Map.of("code", "insufficient_funds"));
      return event("payment_intent.payment_failed", object);
    }
    return event(object.get("object") + "." + status, object);
  }

  static String event(String type, Map<String, Object> object) {
    return JSON.toJson(
        Map.of(
            "object",
            "event",
            "type",
            type,
            "api_version",
            "2024-06-20",
            "data",
            Map.of("object", object)));
  }

  static String sign(String event, Instant time) throws GeneralSecurityException {
    long seconds = time.getEpochSecond();
    return "t="
        + seconds
        + ",v1="
        + Webhook.Util.computeHmacSha256(WEBHOOK_SECRET, seconds + "." + event);
  }

  private synchronized void handle(HttpExchange exchange) throws IOException {
    try (exchange) {
      boolean isPost = exchange.getRequestMethod().equals("POST");
      Response response = isPost ? post(exchange) : get(exchange.getRequestURI());
      if (isPost && dropsResponse) {
        dropsResponse = false;
        return;
      }
      if (response.status() == 429) {
        exchange.getResponseHeaders().add("Retry-After", "1800");
      }
      byte[] body = (response.body() + "\n").getBytes(UTF_8);
      exchange.sendResponseHeaders(response.status(), body.length);
      exchange.getResponseBody().write(body);
    }
  }

  private Response post(HttpExchange exchange) throws IOException {
    calls++;
    Map<String, String> params = parse(new String(exchange.getRequestBody().readAllBytes(), UTF_8));
    if (isDown) {
      return error(503, Map.of("type", "api_error"));
    } else if (!queuedErrors.isEmpty()) {
      return queuedErrors.remove();
    }
    String key = Objects.requireNonNull(exchange.getRequestHeaders().getFirst("Idempotency-Key"));
    StoredResponse stored = responses.get(key);
    if (stored == null) {
      boolean isRefund = exchange.getRequestURI().getPath().equals("/v1/refunds");
      Response response = isRefund ? refund(params) : charge(params);
      responses.put(key, new StoredResponse(params, response));
      return response;
    } else if (!stored.params().equals(params)) {
      return error(400, Map.of("type", "idempotency_error"));
    }
    exchange.getResponseHeaders().add("Idempotent-Replayed", "true");
    return stored.response();
  }

  private Response charge(Map<String, String> params) {
    String method = params.getOrDefault("payment_method", "");
    String status =
        switch (method) {
          case "pm_card_visa", "pm_500" -> "succeeded";
          case "pm_declined" -> "requires_payment_method";
          default -> method.replaceFirst("^pm_", "");
        };
    Map<String, Object> payment = create("pi_", "payment_intent", status);
    payment.put(
        "metadata",
        Map.of(
            "order",
            params.getOrDefault("metadata[order]", ""),
            "provider_key",
            params.getOrDefault("metadata[provider_key]", "")));
    return switch (method) {
      case "pm_declined" ->
          error(
              402,
              Map.of("type", "card_error", "code", "card_declined", "payment_intent", payment));
      case "pm_500" -> error(500, Map.of("type", "api_error"));
      default -> ok(payment);
    };
  }

  private Response refund(Map<String, String> params) {
    return objects.containsKey(params.get("payment_intent"))
        ? ok(create("re_", "refund", refundStatus))
        : notFound();
  }

  private Map<String, Object> create(String prefix, String type, String status) {
    String id = prefix + (objects.size() + 1);
    Map<String, Object> object = new HashMap<>(Map.of("id", id, "object", type, "status", status));
    objects.put(id, object);
    return object;
  }

  private Response get(URI uri) {
    String name = uri.getPath().substring(uri.getPath().lastIndexOf('/') + 1);
    return switch (name) {
      case "ledger" -> ok(Map.of("calls", calls, "charges", charges(), "refunds", refunds()));
      case "down", "up" -> {
        isDown = name.equals("down");
        yield ok(Map.of("down", isDown));
      }
      case "search" -> search(parse(uri.getRawQuery()).getOrDefault("query", ""));
      default -> objects.containsKey(name) ? ok(objects.get(name)) : notFound();
    };
  }

  /** Searches PaymentIntents by provider key and status. Clauses can be combined with AND. */
  private Response search(String query) {
    List<String> clauses = List.of(query.split(" AND ", -1));
    var found =
        objects.values().stream()
            .filter(o -> "payment_intent".equals(o.get("object")))
            .limit(searchablePayments)
            .filter(o -> clauses.stream().allMatch(clause -> matches(o, clause)));
    return ok(Map.of("object", "search_result", "data", found.toList()));
  }

  private static boolean matches(Map<String, Object> payment, String clause) {
    Map<?, ?> metadata = (Map<?, ?>) payment.getOrDefault("metadata", Map.of());
    return clause.equals("status:'" + payment.get("status") + "'")
        || clause.equals("metadata['provider_key']:'" + metadata.get("provider_key") + "'");
  }

  private static Map<String, String> parse(String form) {
    Map<String, String> params = new HashMap<>();
    for (String param : form.split("&", -1)) {
      String[] parts = param.split("=", 2);
      params.put(URLDecoder.decode(parts[0], UTF_8), URLDecoder.decode(parts[1], UTF_8));
    }
    return params;
  }

  private static Response ok(Object body) {
    return new Response(200, JSON.toJson(body));
  }

  private static Response notFound() {
    return error(404, Map.of("type", "invalid_request_error", "code", "resource_missing"));
  }

  private static Response error(int status, Map<String, ?> error) {
    return new Response(status, JSON.toJson(Map.of("error", error)));
  }

  @Override
  public void close() {
    server.stop(0);
  }
}
