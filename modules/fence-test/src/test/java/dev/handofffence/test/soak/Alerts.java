package dev.handofffence.test.soak;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static java.util.stream.Collectors.joining;
import static java.util.stream.Collectors.toMap;

import dev.handofffence.operator.WorkOperator;
import dev.handofffence.telemetry.WorkMetrics;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/**
 * The shipped alert rules that fire if a store stays as it is for five hours. The gauges are those
 * of {@link WorkMetrics}, and {@code promtool}, which must be on the {@code PATH}, evaluates the
 * rules.
 */
record Alerts(List<Alert> firing) {

  static final Path RULES = Path.of("../fence-telemetry/monitoring/prometheus-alerts.yml");

  /** The rule whose value is the number of jobs that need a person. */
  static final String JOBS = "FenceWorkNeedsAttention";

  /** Expects no alert, so that promtool prints those that fire. */
  private static final String TEST =
      """
      rule_files: ['%s']
      evaluation_interval: 5m
      tests:
        - interval: 5m
          input_series: [%s]
          promql_expr_test:
            - {expr: 'ALERTS{alertstate="firing"}', eval_time: 5h, exp_samples: []}
      """;

  private static final Pattern SAMPLE = Pattern.compile("\\{[^{}]*alertname=[^{}]*}");
  private static final Pattern LABEL = Pattern.compile("(\\w+)=\"([^\"]*)\"");

  /** A firing alert. Its contract is empty if it concerns the whole store. */
  record Alert(String name, String contract, double value) {}

  static Alerts of(WorkOperator operator) {
    String output;
    try {
      output = evaluate(scrape(operator));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    List<Alert> firing = SAMPLE.matcher(output).results().map(it -> parse(it.group())).toList();
    if (firing.isEmpty() && !output.contains("SUCCESS")) {
      throw new IllegalStateException(output);
    }
    return new Alerts(firing);
  }

  boolean fires(String name) {
    return firing.stream().anyMatch(alert -> alert.name.equals(name));
  }

  /** Returns the sum of a rule's values for a contract, which is zero if the rule is silent. */
  double value(String name, String contract) {
    return firing.stream()
        .filter(alert -> alert.name.equals(name) && alert.contract.equals(contract))
        .mapToDouble(Alert::value)
        .sum();
  }

  private static String scrape(WorkOperator operator) {
    var registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
    try (WorkMetrics metrics = new WorkMetrics(registry)) {
      long start = System.nanoTime();
      metrics.watch(operator);
      Gauge age = registry.get(WorkMetrics.GAUGES_AGE).gauge();
      Database.await("fresh gauges", () -> (System.nanoTime() - start) / 1e9 > age.value());
      return registry.scrape();
    } finally {
      registry.close();
    }
  }

  private static String evaluate(String scrape) throws IOException {
    String series =
        scrape
            .replace("+Inf", "1e18")
            .lines()
            .filter(line -> line.startsWith("fence_"))
            .map(line -> line.replaceFirst("(.*) (.*)", "{series: '$1', values: '$2+0x60'}"))
            .collect(joining(", "));
    Path rules = Files.createTempFile("rules", ".yml");
    Path test = Files.createTempFile("test", ".yml");
    try {
      // The series ALERTS has an alert's labels, but not its value.
      Files.writeString(
          rules,
          Files.readString(RULES).replaceAll("( +)severity:", "$1value: '{{ \\$value }}'\n$0"));
      Files.writeString(test, TEST.formatted(rules, series));
      Process promtool =
          new ProcessBuilder("promtool", "test", "rules", test.toString())
              .redirectErrorStream(true)
              .start();
      return new String(promtool.getInputStream().readAllBytes(), UTF_8);
    } finally {
      Files.delete(rules);
      Files.delete(test);
    }
  }

  private static Alert parse(String sample) {
    Map<String, String> labels =
        LABEL.matcher(sample).results().collect(toMap(it -> it.group(1), it -> it.group(2)));
    return new Alert(
        requireNonNull(labels.get("alertname")),
        labels.getOrDefault("contract", ""),
        Double.parseDouble(requireNonNull(labels.get("value"))));
  }
}
