package dev.handofffence.spring;

import dev.handofffence.operator.WorkOperator;
import dev.handofffence.telemetry.WorkMetrics;
import dev.handofffence.worker.Worker;
import io.micrometer.core.instrument.MeterRegistry;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.context.annotation.Bean;

/** Registers metrics if the application has a Micrometer registry. */
@AutoConfiguration(
    after = FenceAutoConfiguration.class,
    afterName = {
      "org.springframework.boot.actuate.autoconfigure.metrics.CompositeMeterRegistryAutoConfiguration",
      "org.springframework.boot.micrometer.metrics.autoconfigure.CompositeMeterRegistryAutoConfiguration"
    })
@ConditionalOnClass(MeterRegistry.class)
@ConditionalOnBean({Database.class, MeterRegistry.class})
class MetricsAutoConfiguration {

  /**
   * Creates the listener that publishes metrics. The queue picks it up like any other listener
   * bean.
   */
  @Bean
  @ConditionalOnMissingBean
  WorkMetrics workMetrics(MeterRegistry registry) {
    return new WorkMetrics(registry);
  }

  /**
   * Registers the worker and store gauges after all beans exist. Doing so in {@link #workMetrics}
   * would create a dependency cycle, because the worker needs the queue and the queue needs its
   * listeners.
   */
  @Bean
  SmartInitializingSingleton fenceMetricsBinding(
      WorkMetrics metrics, ObjectProvider<Worker> worker, ObjectProvider<WorkOperator> operator) {
    return () -> {
      worker.ifUnique(metrics::watch);
      operator.ifUnique(metrics::watch);
    };
  }
}
