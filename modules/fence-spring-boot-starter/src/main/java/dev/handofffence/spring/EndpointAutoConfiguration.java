package dev.handofffence.spring;

import dev.handofffence.operator.WorkOperator;
import dev.handofffence.worker.Worker;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.actuate.autoconfigure.endpoint.condition.ConditionalOnAvailableEndpoint;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.context.annotation.Bean;

/** Registers the Actuator endpoint if the application exposes it. */
@AutoConfiguration(after = FenceAutoConfiguration.class)
@ConditionalOnClass(ConditionalOnAvailableEndpoint.class)
@ConditionalOnAvailableEndpoint(endpoint = FenceEndpoint.class)
@ConditionalOnBean(Database.class)
class EndpointAutoConfiguration {

  @Bean
  @ConditionalOnMissingBean
  FenceEndpoint fenceEndpoint(
      ObjectProvider<Worker> workers, ObjectProvider<WorkOperator> operator) {
    return new FenceEndpoint(workers.stream().toList(), operator.getIfUnique());
  }
}
