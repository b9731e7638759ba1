package shop;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.time.Duration.ofMinutes;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.operator.WorkOperator;
import dev.handofffence.telemetry.ManualGauges;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/**
 * Records a simulation's metrics, and evaluates the shipped alert rules with {@code promtool},
 * which must be on the {@code PATH}.
 *
 * <p>A time in which no metric changes is shortened to 17 minutes. That is longer than any rule
 * waits, except those on pauses and retention. Worker health and latency mean nothing in simulated
 * time, and are left out.
 */
final class Monitoring {
  private static final Path RULES =
      Path.of("../../modules/fence-telemetry/monitoring/prometheus-alerts.yml");
  private static final int MAX_UNCHANGED_MINUTES = 17;
  private static final Pattern SAMPLE = Pattern.compile("(?m)^(fence_\\S+) (\\S+)$");
  private static final Pattern FIRING =
      Pattern.compile(
          "\\{alertname=\"(\\w+)\"(?:, contract=\"(.*?)\")?, severity=\"(\\w+)\", time=\"(\\d+)\"}");

  /** One uninterrupted firing of a rule. */
  record Alert(String name, String contract, boolean isPage, Duration from, Duration until) {}

  private record Minute(long number, Map<String, String> values) {}

  private final NavigableMap<Long, Map<String, String>> changes = new TreeMap<>();

  /** Records the store's gauges, and the counters of the application's own registry. */
  void scrape(Duration time, WorkOperator operator, PrometheusMeterRegistry application) {
    Map<String, String> values = new HashMap<>();
    Stream.concat(
            SAMPLE
                .matcher(ManualGauges.scrape(operator))
                .results()
                .filter(sample -> !sample.group(1).startsWith("fence_retention")),
            SAMPLE
                .matcher(application.scrape())
                .results()
                .filter(sample -> sample.group(1).contains("_total{")))
        .forEach(sample -> values.put(sample.group(1), sample.group(2)));
    if (changes.isEmpty() || !changes.lastEntry().getValue().equals(values)) {
      changes.put(time.toMinutes(), values);
    }
  }

  /** Returns the names, with their labels, of the series that the rules are evaluated on. */
  List<String> series() {
    return changes.values().stream()
        .flatMap(values -> values.keySet().stream())
        .distinct()
        .toList();
  }

  List<Alert> alerts(Path directory) throws IOException {
    List<Minute> minutes = minutes();
    Map<List<String>, BitSet> firing = new HashMap<>();
    FIRING
        .matcher(evaluate(minutes, directory))
        .results()
        .forEach(match ->
            firing
                .computeIfAbsent(
                    List.of(match.group(1), Objects.toString(match.group(2), ""), match.group(3)),
                    labels -> new BitSet())
                .set(Integer.parseInt(match.group(4))));
    List<Alert> alerts = new ArrayList<>();
    firing.forEach((labels, times) -> {
      for (int from = times.nextSetBit(0);
          from >= 0;
          from = times.nextSetBit(times.nextClearBit(from))) {
        int until = times.nextClearBit(from);
        assertThat(until).as("the end of %s", labels).isLessThan(minutes.size());
        alerts.add(
            new Alert(
                labels.get(0),
                labels.get(1),
                labels.get(2).equals("page"),
                ofMinutes(minutes.get(from).number),
                ofMinutes(minutes.get(until).number)));
      }
    });
    alerts.sort(Comparator.comparing(Alert::from));
    return alerts;
  }

  private List<Minute> minutes() {
    List<Minute> minutes = new ArrayList<>();
    changes.forEach((first, values) -> {
      long nextChange = Objects.requireNonNullElse(changes.higherKey(first), Long.MAX_VALUE);
      LongStream.range(first, Math.min(nextChange, first + MAX_UNCHANGED_MINUTES))
          .forEach(number -> minutes.add(new Minute(number, values)));
    });
    return minutes;
  }

  private String evaluate(List<Minute> minutes, Path directory) throws IOException {
    String series =
        series().stream()
            .map(name ->
                minutes.stream()
                    .map(minute -> minute.values.getOrDefault(name, "stale"))
                    .collect(joining(" ", "      - {series: '" + name + "', values: '", "'}")))
            .collect(joining("\n"));
    // Expects no alert, so that promtool prints a series for each minute in which one fires.
    Path test =
        Files.writeString(
            directory.resolve("alerts.yml"),
            String.format(
                Locale.ROOT,
                """
                rule_files: ['%1$s']
                evaluation_interval: 1m
                tests:
                  - interval: 1m
                    input_series:
                      - {series: fence_worker_healthy, values: 1x%2$d}
                      - {series: fence_gauges_age_seconds, values: 0x%2$d}
                %3$s
                    promql_expr_test:
                      - expr: |
                          max_over_time(count_values by (alertname, contract, severity)
                            ("time", ALERTS{alertstate="firing"} * time() / 60)[%2$dm:1m])
                        eval_time: %2$dm
                        exp_samples: []
                """,
                RULES.toAbsolutePath(),
                minutes.size() - 1,
                series));
    Process promtool =
        new ProcessBuilder("promtool", "test", "rules", test.toString())
            .redirectErrorStream(true)
            .start();
    String output = new String(promtool.getInputStream().readAllBytes(), UTF_8);
    assertThat(output).containsAnyOf("SUCCESS", "got:");
    return output;
  }
}
