package dev.handofffence.spring;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.test.FakeStripe;
import dev.handofffence.testing.PostgresServer;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.SpringApplication;
import org.springframework.context.ConfigurableApplicationContext;

/** Tests the meters of an application with several stores, of which {@code us} is unreachable. */
class StoreMetricsTest {

  private static final List<String> ROUTED =
      List.of("fence_store_routed{store=\"eu\"} 1.0", "fence_store_routed{store=\"us\"} 1.0");

  @Test
  void deployment_tagsItsMetersAndListsAllStores() {
    try (var application =
        start("--fence.local-store=eu", "--management.metrics.tags.store=shop")) {
      Eventually.that(
          () -> assertThat(samples(application, "fence_retention_age_seconds")).isNotEmpty());

      assertThat(samples(application, "fence_store_routed")).isEqualTo(ROUTED);
      assertThat(samples(application, "fence_"))
          .filteredOn(sample -> !ROUTED.contains(sample))
          .anyMatch(sample -> sample.startsWith("fence_worker_healthy"))
          .allMatch(sample -> sample.contains("store=\"eu\""));
      assertThat(samples(application, "jvm_"))
          .isNotEmpty()
          .allMatch(sample -> sample.contains("store=\"shop\""));
    }
  }

  @Test
  @Tag("slow")
  void processThatOnlyEnqueues_onlyListsTheStores() {
    try (var application = start("--fence.worker.enabled=false")) {
      assertThat(samples(application, "fence_")).isEqualTo(ROUTED);
    }
  }

  private static ConfigurableApplicationContext start(String... settings) {
    TestDatabase eu = TestDatabase.deployed();
    String url = PostgresServer.shared().jdbcUrl(eu.name());
    List<String> arguments = new ArrayList<>(DeployedShop.SETTINGS);
    arguments.addAll(List.of(settings));
    arguments.addAll(
        List.of(
            "--spring.main.web-application-type=none",
            "--logging.level.root=error",
            "--fence.stripe.account=" + FakeStripe.ACCOUNT,
            "--fence.stripe.api-key=sk_test_1",
            "--fence.stripe.url=http://localhost:1",
            "--shop.url.us=jdbc:postgresql://localhost:1/us",
            "--shop.url.eu=%s%suser=%s&password=%s"
                .formatted(
                    url, url.contains("?") ? "&" : "?", eu.username(), TestDatabase.PASSWORD)));
    return SpringApplication.run(DeployedShop.class, arguments.toArray(String[]::new));
  }

  private static List<String> samples(ConfigurableApplicationContext application, String prefix) {
    return application
        .getBean(PrometheusMeterRegistry.class)
        .scrape()
        .lines()
        .filter(line -> line.startsWith(prefix))
        .sorted()
        .toList();
  }
}
