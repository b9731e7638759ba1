package dev.handofffence.telemetry;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.operator.WorkOperator;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;

/** Reads the library's store-wide gauges on demand, instead of every 15 seconds of real time. */
public final class ManualGauges {
  private ManualGauges() {}

  /** Returns the current values in Prometheus's text format. */
  public static String scrape(WorkOperator operator) {
    var registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
    try (var gauges = new StoreGauges(registry, (contract, code) -> code.orElse("none"))) {
      gauges.refresh(operator);
      String text = registry.scrape();
      assertThat(text).as("the refresh has succeeded").contains("fence_failovers");
      return text;
    } finally {
      registry.close();
    }
  }
}
