package dev.handofffence.spring;

import dev.handofffence.worker.Worker;
import dev.handofffence.worker.WorkerHealth;
import org.springframework.boot.actuate.autoconfigure.health.ConditionalOnEnabledHealthIndicator;
import org.springframework.boot.actuate.health.Health;
import org.springframework.boot.actuate.health.HealthIndicator;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.context.annotation.Bean;

/** Registers the worker's health indicator on Spring Boot 3. */
@AutoConfiguration(after = FenceAutoConfiguration.class)
@ConditionalOnClass(HealthIndicator.class)
@ConditionalOnBean({Database.class, Worker.class})
@ConditionalOnEnabledHealthIndicator("fence")
class Boot3HealthAutoConfiguration {

  @Bean
  @ConditionalOnMissingBean(name = "fenceHealthIndicator")
  HealthIndicator fenceHealthIndicator(Worker worker) {
    return () -> {
      WorkerHealth health = worker.health();
      return Health.status(HealthMapper.status(health))
          .withDetails(HealthMapper.details(health))
          .build();
    };
  }
}
