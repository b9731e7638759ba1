package dev.handofffence.spring;

import static org.assertj.core.api.Assertions.assertThat;

import com.stripe.param.PaymentIntentCreateParams;
import dev.handofffence.Evidence;
import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkDefinition;
import dev.handofffence.WorkQueue;
import dev.handofffence.stripe.CustomerAction;
import dev.handofffence.stripe.StripeAccount;
import dev.handofffence.test.FakeStripe;
import dev.handofffence.testing.PostgresServer;
import dev.handofffence.worker.Worker;
import java.io.EOFException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.SocketException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.event.EventListener;
import org.springframework.http.ResponseEntity;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.mock.web.MockHttpServletRequest;
import org.springframework.mock.web.MockHttpServletResponse;
import org.springframework.transaction.TransactionSystemException;
import org.springframework.web.bind.annotation.ExceptionHandler;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RestController;

/**
 * Spring MVC takes some I/O errors for a client that has gone, whichever connection they concern.
 * Version 6.2 leaves the status at 200. A provider would then not repeat a lost event.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class FailedRequestTest {

  private static final WorkContract<String, String> CHARGE =
      StripeAccount.contract("charge", String.class);

  private final FakeStripe stripe = FakeStripe.start();
  private final ConfigurableApplicationContext context;
  private final BreakableDatabase database;

  FailedRequestTest() {
    TestDatabase deployed = TestDatabase.deployed();
    database = new BreakableDatabase(deployed);
    SpringApplication application = new SpringApplication(Shop.class, Orders.class);
    application.addInitializers(
        each -> each.getBeanFactory().registerSingleton("dataSource", database));
    context =
        application.run(
            deployed.settings(
                "--fence.schema.mode=deploy",
                "--fence.worker.enabled=false",
                "--spring.flyway.enabled=false",
                "--server.port=0",
                "--fence.stripe.account=" + FakeStripe.ACCOUNT,
                "--fence.stripe.api-key=sk_test_1",
                "--fence.stripe.url=" + stripe.url(),
                "--fence.stripe.webhook-secret=" + stripe.webhookSecret()));
  }

  private static final class BreakableDatabase extends DelegatingDataSource {
    volatile @Nullable IOException failure;

    BreakableDatabase(TestDatabase database) {
      super(
          PostgresServer.shared()
              .dataSource(database.name(), database.username(), TestDatabase.PASSWORD));
    }

    @Override
    public Connection getConnection() throws SQLException {
      IOException cause = failure;
      if (cause != null) {
        throw lostConnection(cause);
      }
      return super.getConnection();
    }
  }

  @EnableAutoConfiguration
  static class Shop {
    @EventListener
    void askCustomer(CustomerAction action) {
      throw new UncheckedIOException(action.paymentIntent(), new EOFException());
    }

    @Bean
    WorkDefinition<String, String> charge(StripeAccount stripe) {
      return WorkDefinition.of(CHARGE)
          .alwaysAuthorized()
          .sendWith(
              stripe.payment(
                  (String method) ->
                      PaymentIntentCreateParams.builder()
                          .setAmount(1999L)
                          .setCurrency("usd")
                          .setPaymentMethod(method)));
    }
  }

  @RestController
  static class Orders {
    private final WorkQueue queue;

    Orders(WorkQueue queue) {
      this.queue = queue;
    }

    @PostMapping("/enqueue")
    void enqueue() {
      queue.enqueueAndCommit(CHARGE.request("order", "pm_card_visa"));
    }

    @PostMapping("/report")
    void report() {
      queue.reportOutcome(CHARGE, "pi_0", Evidence.applied("pi_0"));
    }

    @PostMapping("/commit")
    void commit() {
      throw new TransactionSystemException("commit", lostConnection(new EOFException()));
    }

    @PostMapping("/encrypt")
    void encrypt() {
      throw new FenceException(Problem.STORE_UNAVAILABLE, "a key service", new EOFException());
    }

    @PostMapping("/handled")
    void handled() {
      throw new UnsupportedOperationException(lostConnection(new EOFException()));
    }

    @ExceptionHandler
    ResponseEntity<Void> unavailable(UnsupportedOperationException e) {
      return ResponseEntity.status(503).build();
    }
  }

  private static SQLException lostConnection(IOException cause) {
    return new SQLException("An I/O error occurred", "08006", cause);
  }

  static Stream<IOException> failures() {
    return Stream.of(
        new EOFException(),
        new SocketException("Broken pipe"),
        new SocketException("Connection reset by peer"),
        new SocketException("Connection reset"));
  }

  @AfterEach
  void repair() {
    database.failure = null;
  }

  @AfterAll
  void close() {
    try (stripe) {
      context.close();
    }
  }

  @ParameterizedTest
  @MethodSource("failures")
  void lostDatabaseConnection_failsTheRequest(IOException failure) throws Exception {
    FakeStripe.Event event = stripe.update(pay("pm_usBankAccount_success"), "succeeded");
    database.failure = failure;

    assertThat(List.of(post(event), post("/enqueue"), post("/report"))).containsOnly(500);

    database.failure = null;
    assertThat(List.of(post(event), post("/enqueue"), post("/report"))).containsOnly(200);
  }

  @ParameterizedTest
  @ValueSource(strings = {"/commit", "/encrypt"})
  void otherLostConnectionOfAWrite_failsTheRequest(String path) throws Exception {
    assertThat(post(path)).isEqualTo(500);
  }

  @Test
  void logText_hasOnlyTheMessagesOfTheLibrary() {
    SQLException cause = new SQLException("alice@example.com");

    assertThat(SafeText.of(cause)).isEqualTo("java.sql.SQLException");
    assertThat(SafeText.of(new FenceException(Problem.STORE_UNAVAILABLE, null, cause)))
        .startsWith("DUR103")
        .doesNotContain("alice");
  }

  @Test
  void otherLostConnection_failsStripesEvent() throws Exception {
    String payment = pay("pm_card_authenticationRequired");

    assertThat(post(stripe.update(payment, "requires_payment_method"))).isEqualTo(500);
  }

  @Test
  void exceptionHandler_choosesItsOwnStatus() throws Exception {
    assertThat(post("/handled")).isEqualTo(503);
  }

  @Test
  void clientThatHasGone_isLeftToSpring() {
    var response = new MockHttpServletResponse();

    context
        .getBean(LostConnectionAutoConfiguration.LostConnectionStatus.class)
        .resolveException(new MockHttpServletRequest(), response, null, new EOFException());

    assertThat(response.getStatus()).isEqualTo(200);
  }

  /** Sends a payment, and returns its ID. */
  private String pay(String method) {
    WorkQueue queue = context.getBean(WorkQueue.class);
    queue.enqueueAndCommit(CHARGE.request("payment-" + stripe.payments().size(), method));
    Worker.builder(queue)
        .register((WorkDefinition<?, ?>) context.getBean("charge"))
        .runOnce(10, Duration.ofMinutes(5));
    return stripe.payments().stream()
        .filter(payment -> method.equals(payment.params().get("payment_method")))
        .reduce((earlier, later) -> later)
        .orElseThrow()
        .id();
  }

  private int post(FakeStripe.Event event) throws Exception {
    return post("/stripe/webhook", event.body(), event.signature());
  }

  private int post(String path) throws Exception {
    return post(path, "", "none");
  }

  private int post(String path, String body, String signature) throws Exception {
    String url = "http://localhost:" + context.getEnvironment().getProperty("local.server.port");
    HttpRequest request =
        HttpRequest.newBuilder(URI.create(url + path))
            .headers("Content-Type", "application/json", "Stripe-Signature", signature)
            .POST(BodyPublishers.ofString(body))
            .build();
    return HttpClient.newHttpClient().send(request, BodyHandlers.discarding()).statusCode();
  }
}
