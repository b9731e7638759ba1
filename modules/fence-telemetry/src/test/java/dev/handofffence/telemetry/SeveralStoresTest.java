package dev.handofffence.telemetry;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import dev.handofffence.operator.WorkOperator;
import dev.handofffence.worker.Worker;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.composite.CompositeMeterRegistry;
import io.micrometer.core.instrument.config.MeterFilter;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Verifies that the gauges of one store or worker never take the place of another's. */
class SeveralStoresTest {

  private final PrometheusMeterRegistry registry =
      new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
  private final List<WorkMetrics> opened = new ArrayList<>();

  @AfterEach
  void close() {
    opened.forEach(WorkMetrics::close);
  }

  @Test
  void secondOperator_isRefused() {
    WorkOperator first = emptyStore();
    WorkMetrics metrics = metricsOn(registry).watch(first).watch(first);

    assertThatIllegalStateException()
        .isThrownBy(() -> metrics.watch(emptyStore()))
        .withMessageContaining("one WorkMetrics for each store");
  }

  @ParameterizedTest
  @ValueSource(strings = {"same registry", "common tag", "composites", "equally named stores"})
  void secondInstanceWithTheSameTags_isRefusedAndChangesNothing(String setup) {
    if (setup.equals("common tag")) {
      registry.config().commonTags("store", "eu");
    }
    Supplier<MeterRegistry> target =
        () ->
            switch (setup) {
              case "composites" -> new CompositeMeterRegistry().add(registry);
              case "equally named stores" -> tagged("eu");
              default -> registry;
            };
    Worker stopped = new StubWorker();
    metricsOn(target.get()).watch(stopped).watch(emptyStore());
    stopped.close();
    WorkMetrics second = metricsOn(target.get());

    for (int call = 0; call < 2; call++) {
      assertThatIllegalStateException()
          .isThrownBy(() -> second.watch(emptyStore()))
          .withMessageContaining(WorkMetrics.GAUGES_AGE);
      assertThatIllegalStateException()
          .isThrownBy(() -> second.watch(new StubWorker()))
          .withMessageContaining(WorkMetrics.HEALTHY);
    }
    second.close();

    assertThat(registry.get(WorkMetrics.HEALTHY).gauge().value()).isZero();
    assertThat(registry.find(WorkMetrics.GAUGES_AGE).gauges()).hasSize(1);
  }

  @Test
  void storesWithTheirOwnTag_areReportedSeparately() {
    Worker stopped = new StubWorker();
    WorkMetrics eu = metricsOn(tagged("eu")).watch(new StubWorker()).watch(emptyStore());
    metricsOn(tagged("us")).watch(stopped).watch(emptyStore());
    stopped.close();

    assertThat(registry.scrape())
        .contains(
            "fence_worker_healthy{store=\"eu\"} 1.0",
            "fence_worker_healthy{store=\"us\"} 0.0",
            "fence_gauges_age_seconds{store=\"eu\"}",
            "fence_gauges_age_seconds{store=\"us\"}");
    eu.close();
    assertThat(registry.scrape())
        .doesNotContain("store=\"eu\"")
        .contains("fence_gauges_age_seconds{store=\"us\"}");
  }

  @Test
  void oneInstanceForTheWorkerAndOneForTheStore_doNotCollide() {
    metricsOn(registry).watch(new StubWorker());
    metricsOn(registry).watch(emptyStore()).close();

    assertThat(registry.get(WorkMetrics.HEALTHY).gauge().value()).isOne();
  }

  @Test
  void disabledMeters_areNotTakenForACollision() {
    registry.config().meterFilter(MeterFilter.denyNameStartsWith("fence"));

    metricsOn(registry).watch(new StubWorker()).watch(emptyStore());
    metricsOn(tagged("us")).watch(new StubWorker()).watch(emptyStore());

    assertThat(registry.getMeters()).isEmpty();
  }

  @Test
  void severalWorkers_reportTheWorstUntilAStoppedOneIsReplaced() {
    Worker first = new StubWorker(4);
    Worker second = new StubWorker(2);
    WorkMetrics metrics = metricsOn(registry).watch(first).watch(second).watch(first);
    assertThat(registry.scrape())
        .contains("healthy 1.0", "fence_worker_stuck 2.0", "fence_worker_utilization 0.5");

    second.close();
    assertThat(registry.scrape()).contains("fence_worker_healthy 0.0");

    metrics.watch(new StubWorker());
    assertThat(registry.scrape()).contains("fence_worker_healthy 1.0");
  }

  @Test
  void drainedWorker_countsOnlyIfAllAreDrained() {
    Worker first = new StubWorker();
    Worker second = new StubWorker();
    metricsOn(registry).watch(first).watch(second);

    first.drain(Duration.ZERO);
    assertThat(registry.scrape()).contains("fence_worker_healthy 1.0", "fence_worker_draining 0.0");

    second.drain(Duration.ZERO);
    assertThat(registry.scrape()).contains("fence_worker_healthy 0.0", "fence_worker_draining 1.0");

    second.close();
    assertThat(registry.scrape()).contains("fence_worker_healthy 0.0", "fence_worker_draining 0.0");
  }

  @Test
  void closedInstance_makesRoomForANewOne() {
    Worker stopped = new StubWorker();
    WorkMetrics first = metricsOn(registry).watch(stopped).watch(emptyStore());
    stopped.close();
    first.close();

    assertThatIllegalStateException().isThrownBy(() -> first.watch(new StubWorker()));
    metricsOn(registry).watch(new StubWorker()).watch(emptyStore());
    first.close();

    assertThat(registry.scrape()).contains("fence_worker_healthy 1.0", "fence_gauges_age_seconds");
  }

  @Test
  void refreshThatEndsAfterClose_publishesNothing() {
    StoreGauges gauges = new StoreGauges(registry, (contract, code) -> "none");
    gauges.refresh(emptyStore());
    assertThat(registry.scrape()).contains("fence_retention_age", "fence_failovers");

    gauges.close();
    gauges.refresh(emptyStore());

    assertThat(registry.getMeters()).isEmpty();
  }

  private WorkMetrics metricsOn(MeterRegistry target) {
    WorkMetrics metrics = new WorkMetrics(target);
    opened.add(metrics);
    return metrics;
  }

  /** The recipe of docs/reference/configuration.md. */
  private MeterRegistry tagged(String store) {
    CompositeMeterRegistry own = new CompositeMeterRegistry().add(registry);
    own.config().commonTags("store", store);
    return own;
  }

  private static WorkOperator emptyStore() {
    return (WorkOperator) empty(WorkOperator.class);
  }

  private static Object empty(Class<?> type) {
    if (type == List.class) {
      return List.of();
    } else if (type == Map.class) {
      return Map.of();
    } else if (type == Optional.class) {
      return Optional.empty();
    } else if (type == Instant.class) {
      return Instant.EPOCH;
    }
    return Proxy.newProxyInstance(
        WorkOperator.class.getClassLoader(),
        new Class<?>[] {type},
        (proxy, method, arguments) -> empty(method.getReturnType()));
  }
}
