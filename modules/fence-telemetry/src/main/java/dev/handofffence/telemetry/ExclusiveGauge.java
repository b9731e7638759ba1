package dev.handofffence.telemetry;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.composite.CompositeMeterRegistry;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Registers a gauge that must not exist yet. Micrometer itself would keep the first one, and drop
 * the second.
 */
final class ExclusiveGauge {

  private ExclusiveGauge() {}

  /**
   * Registers a gauge. A meter filter can add tags, so we cannot look for an existing gauge in
   * advance, and compare the registry before and after instead.
   *
   * @throws IllegalStateException if the registry, or one that it forwards to, has the gauge
   */
  static synchronized Gauge register(Gauge.Builder<?> builder, MeterRegistry registry) {
    Map<MeterRegistry, List<Meter>> before = new HashMap<>();
    withTargets(registry).forEach(each -> before.put(each, each.getMeters()));
    Gauge gauge = builder.register(registry);
    String name = gauge.getId().getName();
    before.forEach((each, meters) -> {
      long existing = count(meters, name);
      if (existing > 0 && count(each.getMeters(), name) == existing) {
        // The gauge is not removed, because that would also remove the first one.
        throw new IllegalStateException(
            "Another WorkMetrics already publishes "
                + name
                + " with the same tags, so one would hide the other. Use one WorkMetrics for"
                + " each store, on a registry with its own common tag 'store'.");
      }
    });
    return gauge;
  }

  private static Stream<MeterRegistry> withTargets(MeterRegistry registry) {
    return registry instanceof CompositeMeterRegistry composite
        ? Stream.concat(
            Stream.of(registry),
            composite.getRegistries().stream().flatMap(ExclusiveGauge::withTargets))
        : Stream.of(registry);
  }

  private static long count(List<Meter> meters, String name) {
    return meters.stream().filter(meter -> meter.getId().getName().equals(name)).count();
  }
}
