package dev.handofffence.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.handofffence.operator.WorkOperator;
import dev.handofffence.stripe.StripeAccount;
import dev.handofffence.worker.Worker;
import jakarta.servlet.ServletContext;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.env.MapPropertySource;
import org.springframework.web.context.WebApplicationContext;
import org.springframework.web.servlet.function.RouterFunction;

/**
 * Spring AOT evaluates bean conditions with the properties of the build. These tests therefore
 * exchange the properties after Spring has evaluated the conditions, and before it creates a bean.
 */
@Tag("slow")
class AheadOfTimeTest {

  private static final Map<String, Object> EVERYTHING =
      Map.of(
          "fence.retention.work-ttl", "30d",
          "fence.console.path", "/admin/fence",
          "fence.stripe.account", "acct_1",
          "fence.stripe.api-key", "sk_test_1",
          "fence.stripe.webhook-secret", "whsec_aB3dE6gH9jK2mN5pQ8sT1vW4yZ7cF0iL");

  private static final Map<String, Object> ONLY_ENQUEUES =
      Map.of("fence.worker.enabled", "false", "fence.dispatcher.username", "nobody");

  @EnableAutoConfiguration
  static class Application {}

  @Test
  void partsThatWereOffInTheBuild_canBeTurnedOn() throws Exception {
    try (var context = start(ONLY_ENQUEUES, EVERYTHING)) {
      assertThat(parts(context)).doesNotContainValue(false);
    }
  }

  @Test
  void partsThatWereOnInTheBuild_canBeTurnedOff() throws Exception {
    try (var context = start(EVERYTHING, ONLY_ENQUEUES)) {
      assertThat(parts(context)).doesNotContainValue(true);
    }
  }

  @Test
  void disablingEverythingAfterTheBuild_failsStartup() {
    assertThatThrownBy(() -> start(Map.of(), Map.of("fence.enabled", "false")).close())
        .hasRootCauseInstanceOf(SetupException.class)
        .hasStackTraceContaining("fence.enabled");
  }

  private static Map<String, Boolean> parts(ConfigurableApplicationContext context)
      throws Exception {
    ServletContext servlets =
        Objects.requireNonNull(((WebApplicationContext) context).getServletContext());
    return Map.of(
        "worker", !context.getBeansOfType(Worker.class).isEmpty(),
        "health", health(context).contains("\"fence\""),
        "operator", !context.getBeansOfType(WorkOperator.class).isEmpty(),
        "retention", !context.getBeansOfType(RetentionScheduler.class).isEmpty(),
        "Stripe", !context.getBeansOfType(StripeAccount.class).isEmpty(),
        "webhook", !context.getBeansOfType(RouterFunction.class).isEmpty(),
        "console", servlets.getServletRegistration("fenceConsole") != null);
  }

  private static String health(ConfigurableApplicationContext context) throws Exception {
    String port = context.getEnvironment().getProperty("local.server.port");
    URI address = URI.create("http://localhost:" + port + "/actuator/health");
    return HttpClient.newHttpClient()
        .send(HttpRequest.newBuilder(address).build(), BodyHandlers.ofString())
        .body();
  }

  private static ConfigurableApplicationContext start(
      Map<String, Object> atBuildTime, Map<String, Object> atRunTime) {
    TestDatabase database = TestDatabase.deployed();
    SpringApplication application = new SpringApplication(Application.class, StripeJob.class);
    application.addInitializers(context -> {
      var sources = context.getEnvironment().getPropertySources();
      sources.addFirst(new MapPropertySource("deployment", atBuildTime));
      context.addBeanFactoryPostProcessor(
          beans -> sources.replace("deployment", new MapPropertySource("deployment", atRunTime)));
    });
    return application.run(
        database.settings(
            "--server.port=0",
            "--spring.flyway.enabled=false",
            "--management.endpoint.health.show-components=always"));
  }
}
