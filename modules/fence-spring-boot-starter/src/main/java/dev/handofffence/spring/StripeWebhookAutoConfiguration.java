package dev.handofffence.spring;

import dev.handofffence.WorkDefinition;
import dev.handofffence.WorkQueue;
import dev.handofffence.stripe.StripeAccount;
import dev.handofffence.stripe.StripeWebhook;
import jakarta.servlet.http.HttpServletRequest;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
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

  @Bean
  @Nullable RouterFunction<ServerResponse> fenceStripeWebhook(
      FenceProperties properties,
      Environment environment,
      WorkQueue queue,
      ObjectProvider<StripeAccount> account,
      List<WorkDefinition<?, ?>> definitions) {
    // Unlike binding, getProperty() fails for a placeholder that is not resolved.
    if (environment.getProperty("fence.stripe.webhook-secret") == null) {
      return null;
    }
    String secret = Objects.requireNonNull(properties.stripe().webhookSecret());
    StripeWebhook webhook = StripeWebhook.of(queue, account.getObject(), secret, definitions);
    return RouterFunctions.route()
        .POST(
            properties.stripe().webhookPath(),
            request -> {
              HttpServletRequest servlet = request.servletRequest();
              StripeWebhook.Response response =
                  webhook.receive(servlet.getInputStream(), servlet.getHeader("Stripe-Signature"));
              return ServerResponse.status(response.status())
                  .contentType(MediaType.TEXT_PLAIN)
                  .body(response.body());
            })
        .build();
  }
}
