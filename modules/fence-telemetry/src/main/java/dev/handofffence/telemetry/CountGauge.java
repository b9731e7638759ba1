package dev.handofffence.telemetry;

import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.summingLong;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.MultiGauge;
import io.micrometer.core.instrument.MultiGauge.Row;
import io.micrometer.core.instrument.Tags;
import java.util.Map;
import java.util.function.Function;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;

/** A gauge that reports one count for each combination of tags. */
final class CountGauge {

  private final MultiGauge gauge;

  CountGauge(MeterRegistry registry, String name, String description) {
    gauge = MultiGauge.builder(name).description(description).register(registry);
  }

  /** Replaces all values of the gauge. The counts of items with equal tags are added up. */
  <T> void set(Stream<T> items, Function<T, Tags> tags, ToLongFunction<T> count) {
    Map<Tags, Long> totals = items.collect(groupingBy(tags, summingLong(count)));
    gauge.register(
        totals.entrySet().stream()
            .<Row<?>>map(total -> Row.of(total.getKey(), total.getValue()))
            .toList(),
        /* overwrite= */ true);
  }
}
