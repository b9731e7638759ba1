package dev.handofffence.stripe;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.Gson;
import com.google.gson.JsonObject;
import com.stripe.param.RefundCreateParams;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import dev.handofffence.Effect;
import dev.handofffence.WorkDefinition;
import dev.handofffence.WorkState;
import dev.handofffence.operator.WorkOperator;
import dev.handofffence.test.FakeStripe;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URLDecoder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Pattern;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Replays answers that Stripe has given to the tests of public projects. Each line of {@code
 * recorded-answers.jsonl} keeps only the fields that decide the outcome, with invented IDs. The
 * fake only signs the events.
 *
 * <p>Some recordings come from a related request. Answers to {@code /confirm} stand for a creation
 * with {@code confirm=true}, and those to {@code /charges/ID/refunds} for {@code /refunds}. The 403
 * and 429 come from other endpoints. Most disputes were recorded without their event, and charges
 * without their PaymentIntent.
 *
 * <p>Three expectations are this module's policy: {@code authentication_required} waits, a card's
 * dispute changes nothing, and a second cancellation succeeds.
 */
@Tag("slow")
class RecordedAnswersTest extends StripeFixture {

  private static final Gson JSON = new Gson();
  private static final Pattern METADATA = Pattern.compile("metadata\\[(\\w+)]=([^&]*)");

  enum Verdict {
    YES(WorkState.SUCCEEDED, Effect.YES),
    NO(WorkState.FAILED, Effect.NO),
    PENDING(WorkState.PENDING, Effect.UNKNOWN),
    RETRY(WorkState.READY, Effect.NO);

    final WorkState state;
    final Effect effect;

    Verdict(WorkState state, Effect effect) {
      this.state = state;
      this.effect = effect;
    }
  }

  /**
   * A line of the table.
   *
   * @param via a {@code response} answers the job's request, a {@code lookup} or {@code event}
   *     reaches a pending job, and a {@code dispute} follows a success
   * @param charge what the payment's list of charges contains
   * @param source the GitHub repository that has the newest recording of this shape
   * @param api that recording's API version, or empty if it names none
   * @param recordings how many recordings have this shape, in all repositories
   */
  record Answer(
      String via,
      String operation,
      int http,
      Map<String, String> headers,
      JsonObject body,
      @Nullable JsonObject charge,
      Verdict expected,
      String source,
      String api,
      int recordings) {}

  private final Map<String, String> metadata = new ConcurrentHashMap<>();
  private final AtomicInteger requests = new AtomicInteger();
  private volatile boolean isReplayed;

  static List<Answer> answers() throws IOException {
    return Files.readAllLines(Path.of("src/test/resources/recorded-answers.jsonl")).stream()
        .map(line -> JSON.fromJson(line, Answer.class))
        .toList();
  }

  @ParameterizedTest
  @MethodSource("answers")
  void recordedAnswer_hasTheExpectedOutcome(Answer answer, DataSource database) throws IOException {
    var server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext("/", exchange -> serve(answer, exchange));
    server.start();
    try {
      StripeAccount replaying =
          StripeAccount.of(FakeStripe.ACCOUNT, "sk_test_1")
              .url("http://localhost:" + server.getAddress().getPort());
      WorkDefinition<String, String> definition = definition(answer.operation(), replaying);
      worker.register(definition);
      webhook = StripeWebhook.of(queue, replaying, stripe.webhookSecret(), List.of(definition));

      attempt(definition.contract(), answer.operation().matches("payment|hold") ? "pm_1" : "pi_1");
      if (answer.via().equals("lookup")) {
        waitHours(25);
      } else if (!answer.via().equals("response")) {
        FakeStripe.Event event = stripe.sign(replay(answer), Instant.now());
        assertThat(receive(event.body(), event.signature()).status()).isEqualTo(200);
      }

      assertThat(isReplayed).isTrue();
      assertJob(definition.contract(), answer.expected().state, answer.expected().effect);
      assertThat(WorkOperator.of(database).conflicts()).isEmpty();
      if (answer.expected() != Verdict.RETRY) { // a throttled job can be due again within seconds
        assertThat(requests).hasValue(1);
      }
    } finally {
      server.stop(0);
    }
  }

  private static WorkDefinition<String, String> definition(
      String operation, StripeAccount account) {
    return switch (operation) {
      case "payment" -> charges(CHARGE, account);
      case "hold" -> define(HOLD, account.hold(method -> params(method).setCustomer("cus_1")));
      case "capture" -> define(CAPTURE, account.capture(id -> id));
      case "cancellation" -> define(CANCEL, account.cancellation(id -> id));
      case "refund" ->
          define(REFUND, account.refund(id -> RefundCreateParams.builder().setPaymentIntent(id)));
      default -> throw new IllegalArgumentException(operation);
    };
  }

  private void serve(Answer answer, HttpExchange exchange) throws IOException {
    try (exchange) {
      if (exchange.getRequestMethod().equals("GET")) {
        reply(exchange, 200, read(answer, exchange.getRequestURI().getPath()));
        return;
      }
      requests.incrementAndGet();
      String form = new String(exchange.getRequestBody().readAllBytes(), UTF_8);
      METADATA
          .matcher(URLDecoder.decode(form, UTF_8))
          .results()
          .forEach(entry -> metadata.put(entry.group(1), entry.group(2)));
      if (answer.via().equals("response")) {
        answer.headers().forEach(exchange.getResponseHeaders()::set);
        reply(exchange, answer.http(), replay(answer));
      } else {
        reply(exchange, 200, objectBefore(answer));
      }
    }
  }

  private String read(Answer answer, String path) {
    return switch (path) {
      case "/v1/account" -> JSON.toJson(Map.of("object", "account", "id", FakeStripe.ACCOUNT));
      case "/v1/payment_intents/pi_1", "/v1/refunds/re_1" ->
          answer.via().equals("lookup") ? replay(answer) : objectBefore(answer);
      default -> {
        JsonObject charge = path.equals("/v1/charges") ? answer.charge() : null;
        List<JsonObject> data = charge == null ? List.of() : List.of(charge);
        yield JSON.toJson(Map.of("object", "list", "has_more", false, "data", data));
      }
    };
  }

  /** Returns the payment or refund as it was before the recorded answer. */
  private String objectBefore(Answer answer) {
    String status = answer.via().equals("dispute") ? "succeeded" : "processing";
    return JSON.toJson(
        answer.operation().equals("refund")
            ? Map.of("object", "refund", "id", "re_1", "status", "pending", "metadata", metadata)
            : Map.of(
                "object", "payment_intent", "id", "pi_1", "status", status, "metadata", metadata));
  }

  /** Adds the job's metadata, except to a dispute or a refused capture, which do not have it. */
  private String replay(Answer answer) {
    isReplayed = true;
    JsonObject body = answer.body().deepCopy();
    JsonObject object = body;
    if (body.has("error")) {
      object =
          answer.operation().equals("capture")
              ? null
              : body.getAsJsonObject("error").getAsJsonObject("payment_intent");
    } else if (body.has("data")) {
      object =
          answer.via().equals("dispute")
              ? null
              : body.getAsJsonObject("data").getAsJsonObject("object");
    }
    if (object != null) {
      object.add("metadata", JSON.toJsonTree(metadata));
    }
    return body.toString();
  }

  private static void reply(HttpExchange exchange, int status, String body) throws IOException {
    byte[] bytes = body.getBytes(UTF_8);
    exchange.getResponseHeaders().set("Content-Type", "application/json");
    exchange.sendResponseHeaders(status, bytes.length);
    exchange.getResponseBody().write(bytes);
  }
}
