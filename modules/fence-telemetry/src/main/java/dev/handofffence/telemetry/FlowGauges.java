package dev.handofffence.telemetry;

import dev.handofffence.operator.FlowWait;
import dev.handofffence.operator.PauseView;
import dev.handofffence.operator.ProviderView;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.MultiGauge;
import io.micrometer.core.instrument.Tags;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Gauges for providers and pauses. Scopes are counted rather than used as tags. */
final class FlowGauges {

  private final MultiGauge running;
  private final MultiGauge blocked;
  private final MultiGauge paused;

  FlowGauges(MeterRegistry registry) {
    running =
        MultiGauge.builder(WorkMetrics.PROVIDER_RUNNING)
            .description("Leased jobs of a provider in all workers")
            .register(registry);
    blocked =
        MultiGauge.builder(WorkMetrics.PROVIDER_BLOCKED)
            .description("Providers, or scopes within them, whose jobs cannot be claimed")
            .register(registry);
    paused = MultiGauge.builder(WorkMetrics.PAUSES).description("Active pauses").register(registry);
  }

  void update(List<ProviderView> providers, List<PauseView> pauses) {
    running.register(
        providers.stream()
            .filter(each -> each.target().scope().isEmpty())
            .<MultiGauge.Row<?>>map(
                each -> MultiGauge.Row.of(Tags.of("provider", each.name()), each.running()))
            .toList(),
        true);
    count(
        blocked,
        providers.stream().flatMap(each -> each.waiting().map(wait -> tags(each, wait)).stream()));
    count(paused, pauses.stream().map(each -> Tags.of("target", each.target().toString())));
  }

  private static Tags tags(ProviderView provider, FlowWait wait) {
    return Tags.of(
        "provider", provider.name(), "reason", wait.reason().name().toLowerCase(Locale.ROOT));
  }

  private static void count(MultiGauge gauge, Stream<Tags> items) {
    Map<Tags, Long> counts =
        items.collect(Collectors.groupingBy(tags -> tags, Collectors.counting()));
    gauge.register(
        counts.entrySet().stream()
            .<MultiGauge.Row<?>>map(each -> MultiGauge.Row.of(each.getKey(), each.getValue()))
            .toList(),
        true);
  }
}
