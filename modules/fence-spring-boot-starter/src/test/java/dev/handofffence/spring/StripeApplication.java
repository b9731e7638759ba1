package dev.handofffence.spring;

import com.stripe.param.PaymentIntentCreateParams;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkDefinition;
import dev.handofffence.stripe.StripeAccount;
import dev.handofffence.test.FakeStripe;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.Map;
import org.springframework.boot.SpringApplication;
import org.springframework.context.ApplicationContext;

/** Starts applications that use a {@link FakeStripe}, and sends requests to them. */
final class StripeApplication {

  /** The payload is the payment method. */
  static final WorkContract<String, String> CHARGE = StripeAccount.contract("charge", String.class);

  private StripeApplication() {}

  static WorkDefinition<String, String> charge(StripeAccount stripe) {
    return WorkDefinition.of(CHARGE)
        .alwaysAuthorized()
        .sendWith(
            stripe.payment((String method) ->
                PaymentIntentCreateParams.builder()
                    .setAmount(1999L)
                    .setCurrency("usd")
                    .setPaymentMethod(method)));
  }

  static SpringApplication of(FakeStripe stripe, Class<?>... sources) {
    SpringApplication application = new SpringApplication(sources);
    application.setDefaultProperties(
        Map.of(
            "spring.flyway.enabled", "false",
            "server.port", "0",
            "fence.stripe.account", FakeStripe.ACCOUNT,
            "fence.stripe.api-key", "sk_test_1",
            "fence.stripe.url", stripe.url(),
            "fence.stripe.timeout", "5m",
            "fence.stripe.webhook-secret", stripe.webhookSecret()));
    return application;
  }

  static HttpResponse<String> post(
      ApplicationContext application, String path, String body, String signature)
      throws IOException, InterruptedException {
    HttpRequest request =
        HttpRequest.newBuilder(address(application, path))
            .headers("Content-Type", "application/json", "Stripe-Signature", signature)
            .POST(BodyPublishers.ofString(body))
            .build();
    return HttpClient.newHttpClient().send(request, BodyHandlers.ofString());
  }

  static URI address(ApplicationContext application, String path) {
    return URI.create(
        "http://localhost:" + application.getEnvironment().getProperty("local.server.port") + path);
  }
}
