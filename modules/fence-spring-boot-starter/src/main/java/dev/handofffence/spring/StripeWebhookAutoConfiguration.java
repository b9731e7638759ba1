package dev.handofffence.spring;

import com.stripe.exception.StripeException;
import dev.handofffence.ErrorRedactor;
import dev.handofffence.WorkDefinition;
import dev.handofffence.WorkQueue;
import dev.handofffence.stripe.StripeAccount;
import dev.handofffence.stripe.StripeWebhook;
import jakarta.servlet.http.HttpServletRequest;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnWebApplication;
import org.springframework.context.annotation.Bean;
import org.springframework.core.env.Environment;
import org.springframework.http.MediaType;
import org.springframework.web.servlet.function.RouterFunction;
import org.springframework.web.servlet.function.RouterFunctions;
import org.springframework.web.servlet.function.ServerResponse;

/** Serves the endpoint for Stripe's events in Spring MVC. */
@AutoConfiguration(after = FenceAutoConfiguration.class)
@ConditionalOnClass({StripeWebhook.class, RouterFunction.class})
@ConditionalOnWebApplication(type = ConditionalOnWebApplication.Type.SERVLET)
@ConditionalOnBean({Database.class, WorkDefinition.class})
class StripeWebhookAutoConfiguration {

  private static final Logger LOG = LoggerFactory.getLogger(StripeWebhookAutoConfiguration.class);

  /** Returns the endpoint, or null, which registers none, if no webhook secret is configured. */
  @Bean
  @Nullable RouterFunction<ServerResponse> fenceStripeWebhook(
      FenceProperties properties,
      Environment environment,
      WorkQueue queue,
      ObjectProvider<StripeAccount> account,
      ObjectProvider<ErrorRedactor> redactors,
      List<WorkDefinition<?, ?>> definitions) {
    // Ask the environment, because getProperty() fails for an unresolved placeholder.
    // FenceProperties would hold the placeholder's text as if it were the secret.
    if (environment.getProperty("fence.stripe.webhook-secret") == null) {
      return null;
    }
    String secret = Objects.requireNonNull(properties.stripe().webhookSecret());
    StripeWebhook webhook = StripeWebhook.of(queue, account.getObject(), secret, definitions);
    RequestFailures failures = new RequestFailures(redactors);
    return RouterFunctions.route()
        .POST(
            properties.stripe().webhookPath(),
            request -> receive(webhook, request.servletRequest(), failures))
        .build();
  }

  /**
   * Handles every failure itself, because Spring MVC or an exception handler of the application may
   * answer an exception with 200. Stripe would then not send the event again.
   */
  private static ServerResponse receive(
      StripeWebhook webhook, HttpServletRequest request, RequestFailures failures) {
    try {
      StripeWebhook.Response response =
          webhook.receive(request.getInputStream(), request.getHeader("Stripe-Signature"));
      return respond(response.status(), response.body());
    } catch (IOException | RuntimeException e) {
      // An IOException means that a request to Stripe has failed, or that the body could not be
      // read. The latter is not logged, because anyone could fill the log by sending incomplete
      // bodies.
      if (e instanceof RuntimeException || e.getCause() instanceof StripeException) {
        LOG.error(
            "Failed to handle an event from Stripe, which will send it again", failures.redact(e));
      }
      return respond(500, "FAILED");
    }
  }

  private static ServerResponse respond(int status, String body) {
    return ServerResponse.status(status).contentType(MediaType.TEXT_PLAIN).body(body);
  }
}
