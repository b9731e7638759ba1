package dev.handofffence.telemetry;

import dev.handofffence.worker.Worker;
import dev.handofffence.worker.WorkerHealth;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The gauges of a process's workers. Health and utilization are those of the worst worker, so that
 * a healthy one hides no other, and stuck attempts are added up. A draining worker is not healthy
 * but has not failed either, so it is left out of the health. If all are draining, the health is 0
 * and the draining gauge is 1, which lets an alert ignore the process. The caller synchronizes
 * {@link #add} and {@link #close}.
 */
final class WorkerGauges implements AutoCloseable {

  private final MeterRegistry registry;
  private final List<Gauge> gauges = new ArrayList<>();
  private volatile List<Worker> workers = List.of();

  WorkerGauges(MeterRegistry registry) {
    this.registry = registry;
  }

  /** Adds a worker, and forgets those that have stopped. */
  void add(Worker worker) {
    Stream<Worker> others =
        workers.stream().filter(each -> each.health().state() != WorkerHealth.State.STOPPED);
    workers = Stream.concat(others, Stream.of(worker)).distinct().toList();
    if (gauges.isEmpty()) {
      register(
          WorkMetrics.HEALTHY,
          "1 if the worker is healthy, otherwise 0",
          () -> activeStates().equals(Set.of(WorkerHealth.State.HEALTHY)) ? 1 : 0);
      register(
          WorkMetrics.DRAINING,
          "1 if the worker is draining, otherwise 0",
          () -> activeStates().isEmpty() ? 1 : 0);
      register(
          WorkMetrics.STUCK,
          "Attempts that are still running after their lease has ended",
          () -> health().mapToInt(WorkerHealth::stuck).sum());
      register(
          WorkMetrics.UTILIZATION,
          "Fraction of the worker's slots in use",
          () -> health().mapToDouble(WorkerGauges::utilization).max().orElse(0));
    }
  }

  private void register(String name, String description, Supplier<Number> value) {
    gauges.add(
        ExclusiveGauge.register(Gauge.builder(name, value).description(description), registry));
  }

  private Stream<WorkerHealth> health() {
    return workers.stream().map(Worker::health);
  }

  /** Returns the states of the workers that are not draining. */
  private Set<WorkerHealth.State> activeStates() {
    return health()
        .map(WorkerHealth::state)
        .filter(state -> state != WorkerHealth.State.DRAINING)
        .collect(Collectors.toSet());
  }

  private static double utilization(WorkerHealth health) {
    return health.concurrency() == 0 ? 0 : (double) health.running() / health.concurrency();
  }

  @Override
  public void close() {
    gauges.forEach(registry::remove);
    gauges.clear();
  }
}
