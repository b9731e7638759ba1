package dev.handofffence.spring;

import org.springframework.context.annotation.Condition;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.core.env.Environment;
import org.springframework.core.type.AnnotatedTypeMetadata;

/**
 * Whether this application may look at the Work of all tenants: with one login for everything, or
 * with that of the operator.
 */
final class OperatorAccess implements Condition {

  @Override
  public boolean matches(ConditionContext context, AnnotatedTypeMetadata metadata) {
    Environment settings = context.getEnvironment();
    return settings.containsProperty("fence.operator.password")
        || !(settings.containsProperty("fence.operator.username")
            || settings.containsProperty("fence.dispatcher.username"));
  }
}
