package dev.handofffence.spring;

import org.springframework.context.annotation.Condition;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.core.env.Environment;
import org.springframework.core.type.AnnotatedTypeMetadata;

/**
 * Matches if the application can read all scopes, either with a single role or with the operator
 * role's credentials.
 */
final class OperatorAccess implements Condition {

  @Override
  public boolean matches(ConditionContext context, AnnotatedTypeMetadata metadata) {
    Environment environment = context.getEnvironment();
    return environment.containsProperty("fence.operator.password")
        || !(environment.containsProperty("fence.operator.username")
            || environment.containsProperty("fence.dispatcher.username"));
  }
}
