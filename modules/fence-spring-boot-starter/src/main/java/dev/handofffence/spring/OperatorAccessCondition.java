package dev.handofffence.spring;

import org.springframework.context.annotation.Condition;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.core.env.Environment;
import org.springframework.core.type.AnnotatedTypeMetadata;

/**
 * The condition for creating the {@code WorkOperator} bean. It matches if the application has the
 * operator role's password, or uses a single database role for everything. A single role is assumed
 * if neither an operator role nor a dispatcher role is configured.
 */
final class OperatorAccessCondition implements Condition {

  @Override
  public boolean matches(ConditionContext context, AnnotatedTypeMetadata metadata) {
    Environment environment = context.getEnvironment();
    return environment.containsProperty("fence.operator.password")
        || !(environment.containsProperty("fence.operator.username")
            || environment.containsProperty("fence.dispatcher.username"));
  }
}
