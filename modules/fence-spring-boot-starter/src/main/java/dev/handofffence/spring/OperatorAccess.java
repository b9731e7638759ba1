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
    Environment settings = context.getEnvironment();
    return settings.containsProperty("fence.operator.password")
        || !(settings.containsProperty("fence.operator.username")
            || settings.containsProperty("fence.dispatcher.username"));
  }
}
