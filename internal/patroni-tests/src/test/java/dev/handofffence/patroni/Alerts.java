package dev.handofffence.patroni;

import static java.util.stream.Collectors.joining;

import dev.handofffence.telemetry.WorkMetrics;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.regex.Pattern;

/** Records the metrics, and lets {@code promtool} find the pages that the shipped rules cause. */
final class Alerts {

  static final int SCRAPE_SECONDS = 5;

  final PrometheusMeterRegistry registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
  final WorkMetrics metrics = new WorkMetrics(registry);
  private final List<Map<String, String>> scrapes = new CopyOnWriteArrayList<>();

  void scrape() {
    Map<String, String> values = new HashMap<>();
    for (String line : registry.scrape().lines().toList()) {
      int space = line.lastIndexOf(' ');
      if (line.startsWith("fence_") && !line.contains("_bucket{")) {
        values.put(line.substring(0, space), line.substring(space + 1).replace("+Inf", "1e18"));
      }
    }
    scrapes.add(values);
  }

  /** Waits until the gauges show what the store contains now. */
  void awaitRefresh() {
    long start = System.nanoTime();
    Programs.await(
        "fresh gauges",
        () ->
            registry.get(WorkMetrics.GAUGES_AGE).gauge().value()
                < (System.nanoTime() - start) / 1e9);
    scrape();
  }

  /** Waits until a new scrape finds the worker healthy. */
  void awaitHealthyWorker() {
    int earlier = scrapes.size();
    Programs.await(
        "a healthy worker",
        () ->
            scrapes.stream()
                .skip(earlier)
                .anyMatch(values -> "1.0".equals(values.get("fence_worker_healthy"))));
  }

  /** Returns the alerts that page at any time, if the last values persist for 15 minutes. */
  Set<String> pages(Programs programs) throws IOException {
    StringBuilder series = new StringBuilder();
    for (String name :
        scrapes.stream().flatMap(each -> each.keySet().stream()).distinct().toList()) {
      String values =
          scrapes.stream().map(each -> each.getOrDefault(name, "stale")).collect(joining(" "));
      String rest = values.endsWith("stale") ? "" : "x" + 900 / SCRAPE_SECONDS;
      series.append("      - {series: '%s', values: '%s%s'}\n".formatted(name, values, rest));
    }
    String test =
        """
        rule_files: ['%1$s']
        evaluation_interval: %2$ds
        tests:
          - interval: %2$ds
            input_series:
        %3$s
            promql_expr_test:
              - expr: count by (alertname) (count_over_time(ALERTS{alertstate="firing", severity="page"}[1h]))
                eval_time: %4$ds
                exp_samples: []
        """
            .formatted(
                Path.of("../../modules/fence-telemetry/monitoring/prometheus-alerts.yml")
                    .toAbsolutePath(),
                SCRAPE_SECONDS,
                series,
                scrapes.size() * SCRAPE_SECONDS + 800);
    String output =
        Programs.run(
            List.of("promtool", "test", "rules", programs.write("alerts.yml", test).toString()));
    Set<String> pages = new TreeSet<>();
    Pattern.compile("alertname=\"(\\w+)\"")
        .matcher(output)
        .results()
        .forEach(each -> pages.add(each.group(1)));
    if (pages.isEmpty() && !output.contains("SUCCESS")) {
      throw new AssertionError(output);
    }
    return pages;
  }
}
