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

/** Counts and times Work where the application has a registry of Micrometer. */
@AutoConfiguration(
    after = FenceAutoConfiguration.class,
    afterName = {
      "org.springframework.boot.actuate.autoconfigure.metrics.CompositeMeterRegistryAutoConfiguration",
      "org.springframework.boot.micrometer.metrics.autoconfigure.CompositeMeterRegistryAutoConfiguration"
    })
@ConditionalOnClass(MeterRegistry.class)
@ConditionalOnBean(MeterRegistry.class)
class MetricsAutoConfiguration {

  /** The queue finds it as a listener. */
  @Bean
  @ConditionalOnMissingBean
  WorkMetrics workMetrics(MeterRegistry registry) {
    return new WorkMetrics(registry);
  }

  /** Later, since worker and operator need the queue, which needs its listeners. */
  @Bean
  SmartInitializingSingleton fenceMetricsBinding(
      WorkMetrics metrics, ObjectProvider<Worker> worker, ObjectProvider<WorkOperator> operator) {
    return () -> {
      worker.ifUnique(metrics::watch);
      operator.ifUnique(metrics::watch);
    };
  }
}
