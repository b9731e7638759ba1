package dev.handofffence.stripe;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.Gson;
import com.stripe.net.Webhook;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.URLDecoder;
import java.security.GeneralSecurityException;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A local HTTP server for tests, with the part of Stripe's API that {@link StripeAccount} uses.
 * Like Stripe, it replays the first response for an idempotency key. It accepts any API key.
 * Thread-safe.
 *
 * <p>A payment succeeds, unless its payment method has the name of one of Stripe's test methods: it
 * is declined if the name contains {@code chargeDeclined}, and stays {@code processing} if the name
 * starts with {@code pm_usBankAccount}. A refund succeeds if enough of its payment is left. IDs are
 * {@code pi_1}, {@code pi_2}, {@code re_1} and so on.
 */
public final class FakeStripe implements AutoCloseable {

  /** The signing secret of this server's events. */
  public static final String WEBHOOK_SECRET = "whsec_fake";

  private static final Gson JSON = new Gson();
  private static final String PAYMENT = "payment_intent";
  private static final String REFUND = "refund";

  private record Reply(int status, String body, Map<String, String> headers) {}

  private record Stored(Map<String, String> params, Reply reply) {}

  private final HttpServer server;
  private final Map<String, Stored> replies = new HashMap<>();
  private final Map<String, Created> created = new LinkedHashMap<>();
  private final Deque<Reply> planned = new ArrayDeque<>();
  private @Nullable String nextStatus;
  private boolean failsAfterProcessing;
  private boolean dropsResponse;
  private boolean isDown;
  private boolean isSearchBehind;
  private int requests;

  private FakeStripe(HttpServer server) {
    this.server = server;
  }

  /**
   * Starts a server on a free port of the loopback address.
   *
   * @return the running server
   * @throws UncheckedIOException if no port can be opened
   */
  public static FakeStripe start() {
    try {
      HttpServer server = HttpServer.create(new InetSocketAddress("localhost", 0), 0);
      FakeStripe stripe = new FakeStripe(server);
      server.createContext("/", stripe::handle);
      server.start();
      return stripe;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** {@return the address to pass to {@link StripeAccount#url}} */
  public String url() {
    return "http://localhost:" + server.getAddress().getPort();
  }

  /** {@return the PaymentIntents, oldest first, including those that failed} */
  public synchronized List<Created> payments() {
    return all(PAYMENT);
  }

  /** {@return the refunds, oldest first} */
  public synchronized List<Created> refunds() {
    return all(REFUND);
  }

  /** {@return the number of complete POST requests, including repeated and failed ones} */
  public synchronized int requests() {
    return requests;
  }

  /**
   * Gives the next new payment or refund a status.
   *
   * @param status one of Stripe's statuses, such as {@code pending} for a refund
   */
  public synchronized void nextStatus(String status) {
    nextStatus = status;
  }

  /**
   * Answers the next POST request with an error, without processing it or storing the response.
   * Repeated calls apply to successive requests.
   *
   * @param status the HTTP status
   * @param type Stripe's error type, such as {@code api_error}
   * @param code Stripe's error code, or null
   */
  public synchronized void failNext(int status, String type, @Nullable String code) {
    planned.add(error(status, type, code));
  }

  /**
   * Like {@link #failNext}, with any response.
   *
   * @param status the HTTP status
   * @param body the response body
   * @param headers the response headers
   */
  public synchronized void respondNext(int status, String body, Map<String, String> headers) {
    planned.add(new Reply(status, body, Map.copyOf(headers)));
  }

  /** Processes the next new request, but returns HTTP 500 for it and for its repetitions. */
  public synchronized void failNextAfterProcessing() {
    failsAfterProcessing = true;
  }

  /** Handles the next POST request, but closes the connection instead of responding. */
  public synchronized void dropNextResponse() {
    dropsResponse = true;
  }

  /**
   * Starts or ends an outage.
   *
   * @param isDown true to answer every request with HTTP 503
   */
  public synchronized void setDown(boolean isDown) {
    this.isDown = isDown;
  }

  /**
   * Makes the search lag behind, or catch up. Lists are always up to date.
   *
   * @param isBehind true to make every search find nothing
   */
  public synchronized void setSearchBehind(boolean isBehind) {
    isSearchBehind = isBehind;
  }

  /** Forgets all idempotency keys, as Stripe may after 24 hours. */
  public synchronized void forgetKeys() {
    replies.clear();
  }

  /** Forgets all payments, refunds, keys and planned faults. */
  public synchronized void reset() {
    replies.clear();
    created.clear();
    planned.clear();
    nextStatus = null;
    failsAfterProcessing = false;
    dropsResponse = false;
    isDown = false;
    isSearchBehind = false;
    requests = 0;
  }

  /**
   * Sets the status of a payment or refund. Post the returned event to your webhook endpoint.
   *
   * @param id the ID of the payment or refund
   * @param status for example {@code succeeded}; a payment fails with {@code
   *     requires_payment_method}, and a refund with {@code failed}
   * @return the signed event
   * @throws IllegalArgumentException if the ID is unknown
   */
  public synchronized Event update(String id, String status) {
    Created old = created.get(id);
    if (old == null) {
      throw new IllegalArgumentException(id + " is not one of " + created.keySet());
    }
    Created updated = new Views.Created(id, status, old.amount(), old.params());
    created.put(id, updated);
    String type =
        typeOf(updated).equals(REFUND)
            ? "refund." + (status.equals("failed") ? status : "updated")
            : "payment_intent."
                + (status.equals(Operation.NEEDS_METHOD) ? "payment_failed" : status);
    Map<String, Object> data = Map.of("object", json(updated));
    return sign(JSON.toJson(Map.of("object", "event", "type", type, "data", data)), Instant.now());
  }

  /**
   * Signs any event with {@link #WEBHOOK_SECRET}.
   *
   * @param body the event's JSON
   * @param time the time of the delivery
   * @return the signed event
   */
  public static Event sign(String body, Instant time) {
    long seconds = time.getEpochSecond();
    try {
      String mac = Webhook.Util.computeHmacSha256(WEBHOOK_SECRET, seconds + "." + body);
      return new Views.Event(body, "t=" + seconds + ",v1=" + mac);
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException(e);
    }
  }

  /** Stops the server. */
  @Override
  public void close() {
    server.stop(0);
  }

  private void handle(HttpExchange exchange) throws IOException {
    try (exchange) {
      // Throws if the client did not send the whole body.
      String form = new String(exchange.getRequestBody().readAllBytes(), UTF_8);
      Reply reply =
          exchange.getRequestMethod().equals("POST")
              ? post(exchange, parse(form))
              : get(exchange.getRequestURI());
      if (reply != null) {
        reply.headers().forEach(exchange.getResponseHeaders()::add);
        byte[] body = (reply.body() + "\n").getBytes(UTF_8);
        exchange.sendResponseHeaders(reply.status(), body.length);
        exchange.getResponseBody().write(body);
      }
    }
  }

  /** Returns the response, or null to close the connection. */
  private synchronized @Nullable Reply post(HttpExchange exchange, Map<String, String> params) {
    requests++;
    Reply reply = isDown ? error(503, "api_error", null) : planned.poll();
    if (reply == null) {
      reply = process(exchange, params);
    }
    boolean drops = dropsResponse;
    dropsResponse = false;
    return drops ? null : reply;
  }

  private Reply process(HttpExchange exchange, Map<String, String> params) {
    String key = exchange.getRequestHeaders().getFirst("Idempotency-Key");
    Stored stored = key == null ? null : replies.get(key);
    if (stored != null) {
      Reply first = stored.reply();
      return stored.params().equals(params)
          ? new Reply(first.status(), first.body(), Map.of("Idempotent-Replayed", "true"))
          : error(400, "idempotency_error", null);
    }
    Reply reply =
        switch (exchange.getRequestURI().getPath()) {
          case "/v1/payment_intents" -> pay(params);
          case "/v1/refunds" -> refund(params);
          default -> missing();
        };
    if (failsAfterProcessing) {
      failsAfterProcessing = false;
      reply = error(500, "api_error", null);
    }
    replies.put(key, new Stored(params, reply));
    return reply;
  }

  private Reply pay(Map<String, String> params) {
    if (!params.containsKey("amount") || !params.containsKey("currency")) {
      return error(400, "invalid_request_error", "parameter_missing");
    }
    long amount = Long.parseLong(params.getOrDefault("amount", ""));
    String method = params.getOrDefault("payment_method", "");
    if (amount < 1) {
      return error(400, "invalid_request_error", "parameter_invalid_integer");
    } else if (method.isEmpty()) {
      return error(400, "invalid_request_error", "payment_intent_unexpected_state");
    } else if (method.contains("chargeDeclined")) {
      Created payment = create(PAYMENT, Operation.NEEDS_METHOD, amount, params);
      return reply(
          402,
          Map.of(
              "error",
              Map.of("type", "card_error", "code", "card_declined", PAYMENT, json(payment))));
    }
    String status = method.startsWith("pm_usBankAccount") ? "processing" : "succeeded";
    return reply(200, json(create(PAYMENT, status, amount, params)));
  }

  private Reply refund(Map<String, String> params) {
    Created payment = created.get(params.get(PAYMENT));
    if (payment == null) {
      return missing();
    } else if (!payment.status().equals("succeeded")) {
      return error(400, "invalid_request_error", "charge_not_refundable");
    }
    long left =
        payment.amount()
            - all(REFUND).stream()
                .filter(refund -> payment.id().equals(refund.params().get(PAYMENT)))
                .filter(refund -> !refund.status().matches("failed|canceled"))
                .mapToLong(Created::amount)
                .sum();
    long amount = Long.parseLong(params.getOrDefault("amount", Long.toString(left)));
    if (left == 0 || amount > left) {
      return error(
          400, "invalid_request_error", left == 0 ? "charge_already_refunded" : "amount_too_large");
    }
    return reply(200, json(create(REFUND, "succeeded", amount, params)));
  }

  private Created create(String type, String status, long amount, Map<String, String> params) {
    String id = (type.equals(REFUND) ? "re_" : "pi_") + (all(type).size() + 1);
    Created object =
        new Views.Created(id, nextStatus == null ? status : nextStatus, amount, params);
    nextStatus = null;
    created.put(id, object);
    return object;
  }

  private synchronized Reply get(URI uri) {
    if (isDown) {
      return error(503, "api_error", null);
    }
    Map<String, String> query = parse(uri.getRawQuery() == null ? "" : uri.getRawQuery());
    String name = uri.getPath().substring(uri.getPath().lastIndexOf('/') + 1);
    return switch (name) {
      case "payment_intents" -> list(PAYMENT, query, matching("customer", query));
      case "refunds" -> list(REFUND, query, matching(PAYMENT, query));
      case "search" ->
          list(
              PAYMENT, query, each -> !isSearchBehind && queryFor(each).equals(query.get("query")));
      default -> {
        Created object = created.get(name);
        yield object == null ? missing() : reply(200, json(object));
      }
    };
  }

  private static Predicate<Created> matching(String param, Map<String, String> query) {
    String value = query.get(param);
    return each -> value == null || value.equals(each.params().get(param));
  }

  private static String queryFor(Created payment) {
    String key = Operation.PROVIDER_KEY;
    return "metadata['" + key + "']:'" + payment.params().get("metadata[" + key + "]") + "'";
  }

  private Reply list(String type, Map<String, String> query, Predicate<Created> filter) {
    List<Created> found = new ArrayList<>(all(type).stream().filter(filter).toList());
    Collections.reverse(found);
    int from =
        found.stream().map(Created::id).toList().indexOf(query.getOrDefault("starting_after", ""))
            + 1;
    int to = Math.min(found.size(), from + Integer.parseInt(query.getOrDefault("limit", "10")));
    var data = found.subList(from, to).stream().map(FakeStripe::json).toList();
    String object = query.containsKey("query") ? "search_result" : "list";
    return reply(200, Map.of("object", object, "data", data, "has_more", to < found.size()));
  }

  private List<Created> all(String type) {
    return created.values().stream().filter(each -> typeOf(each).equals(type)).toList();
  }

  private static String typeOf(Created object) {
    return object.id().startsWith("re_") ? REFUND : PAYMENT;
  }

  private static Map<String, Object> json(Created object) {
    Map<String, String> metadata = new HashMap<>();
    object
        .params()
        .forEach(
            (name, value) -> {
              if (name.startsWith("metadata[")) {
                metadata.put(name.substring("metadata[".length(), name.length() - 1), value);
              }
            });
    Map<String, Object> json = new HashMap<>();
    json.put("id", object.id());
    json.put("object", typeOf(object));
    json.put("status", object.status());
    json.put("amount", object.amount());
    json.put("metadata", metadata);
    if (object.status().equals(Operation.NEEDS_METHOD)) {
      json.put("last_payment_error", Map.of("type", "card_error", "code", "card_declined"));
    } else if (object.status().equals("failed")) {
      json.put("failure_reason", "expired_or_canceled_card");
    }
    return json;
  }

  private static Map<String, String> parse(String form) {
    Map<String, String> params = new HashMap<>();
    for (String param : form.split("&", -1)) {
      String[] parts = param.split("=", 2);
      if (parts.length == 2) {
        params.put(URLDecoder.decode(parts[0], UTF_8), URLDecoder.decode(parts[1], UTF_8));
      }
    }
    return Map.copyOf(params);
  }

  private static Reply missing() {
    return error(404, "invalid_request_error", "resource_missing");
  }

  private static Reply error(int status, String type, @Nullable String code) {
    Map<String, String> error = new HashMap<>(Map.of("type", type, "message", "From FakeStripe"));
    if (code != null) {
      error.put("code", code);
    }
    return reply(status, Map.of("error", error));
  }

  private static Reply reply(int status, Object body) {
    return new Reply(status, JSON.toJson(body), Map.of());
  }

  /**
   * A payment or refund.
   *
   * <p>Immutable, and compared by value. Methods may be added to this interface in any release.
   */
  public interface Created {
    /** {@return Stripe's ID} */
    String id();

    /** {@return Stripe's status} */
    String status();

    /** {@return in the currency's smallest unit} */
    long amount();

    /** {@return the form parameters of the request, such as {@code customer}} */
    Map<String, String> params();
  }

  /**
   * A webhook delivery.
   *
   * <p>Immutable, and compared by value. Methods may be added to this interface in any release.
   */
  public interface Event {
    /** {@return the request body, in JSON} */
    String body();

    /** {@return the {@code Stripe-Signature} header} */
    String signature();
  }
}
