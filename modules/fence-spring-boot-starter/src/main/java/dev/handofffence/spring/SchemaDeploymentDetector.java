package dev.handofffence.spring;

import java.util.Set;
import org.springframework.boot.sql.init.dependency.AbstractBeansOfTypeDatabaseInitializerDetector;

/**
 * Tells Spring Boot that {@link SchemaDeployment} initializes the database. Spring then runs the
 * library's migrations before it creates beans that depend on database initialization.
 */
final class SchemaDeploymentDetector extends AbstractBeansOfTypeDatabaseInitializerDetector {

  @Override
  protected Set<Class<?>> getDatabaseInitializerBeanTypes() {
    return Set.of(SchemaDeployment.class);
  }

  /**
   * Puts the deployment before the application's migrations. Initializers run in the order of their
   * detectors, and the class path would decide a tie.
   */
  @Override
  public int getOrder() {
    return HIGHEST_PRECEDENCE;
  }
}
