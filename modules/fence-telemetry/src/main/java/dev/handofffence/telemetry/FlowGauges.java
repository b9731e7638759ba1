package dev.handofffence.telemetry;

import dev.handofffence.operator.FlowWait;
import dev.handofffence.operator.PauseView;
import dev.handofffence.operator.ProviderView;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/**
 * The flow control gauges: running jobs per provider, blocked providers and active pauses. A
 * provider is blocked while flow control keeps its jobs from being claimed, either in all scopes or
 * in individual ones. A provider that is blocked in individual scopes counts once for each of those
 * scopes. There is no scope tag, because it would create too many time series.
 */
final class FlowGauges {

  private final CountGauge running;
  private final CountGauge blocked;
  private final CountGauge paused;

  FlowGauges(MeterRegistry registry) {
    running =
        new CountGauge(
            registry, WorkMetrics.PROVIDER_RUNNING, "Leased jobs of a provider in all workers");
    blocked =
        new CountGauge(
            registry,
            WorkMetrics.PROVIDER_BLOCKED,
            "Providers, or scopes within them, whose jobs cannot be claimed");
    paused = new CountGauge(registry, WorkMetrics.PAUSES, "Active pauses");
  }

  void update(List<ProviderView> providers, List<PauseView> pauses) {
    // A view without a scope covers all scopes of its provider. Adding the views of single scopes
    // would count their jobs twice.
    running.set(
        providers.stream().filter(provider -> provider.target().scope().isEmpty()),
        provider -> Tags.of("provider", provider.name()),
        ProviderView::running);
    blocked.set(
        providers.stream()
            .filter(provider -> provider.waiting().isPresent())
            .flatMap(FlowGauges::blockedTags),
        tags -> tags,
        tags -> 1);
    paused.set(pauses.stream(), pause -> Tags.of("target", pause.target().toString()), pause -> 1);
  }

  /** Returns tags for each of the provider's contracts, because alerts are raised per contract. */
  private static Stream<Tags> blockedTags(ProviderView provider) {
    FlowWait.Reason reason = provider.waiting().orElseThrow().reason();
    Tags tags =
        Tags.of("provider", provider.name(), "reason", reason.name().toLowerCase(Locale.ROOT));
    return provider.contracts().stream().map(contract -> tags.and("contract", contract));
  }
}
