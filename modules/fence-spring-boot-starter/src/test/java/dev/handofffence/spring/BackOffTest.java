package dev.handofffence.spring;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.opentelemetry.api.OpenTelemetry;
import java.util.Map;
import java.util.function.Consumer;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.postgresql.ds.PGSimpleDataSource;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.core.env.MapPropertySource;

/**
 * Verifies that the auto-configuration creates no beans if it is disabled or the application has no
 * DataSource.
 */
class BackOffTest {

  @Test
  void withoutADataSource_createsNoBeans() {
    assertNoBeans(context -> {}, Map.of());
  }

  @Test
  void disabled_createsNoBeans() {
    assertNoBeans(
        context -> context.registerBean(DataSource.class, PGSimpleDataSource::new),
        Map.of("fence.enabled", "false"));
  }

  private static void assertNoBeans(
      Consumer<AnnotationConfigApplicationContext> beans, Map<String, Object> settings) {
    try (var context = new AnnotationConfigApplicationContext()) {
      var properties = context.getEnvironment().getPropertySources();
      properties.addFirst(new MapPropertySource("test", settings));
      properties.addFirst(
          new MapPropertySource(
              "actuator", Map.of("management.endpoints.web.exposure.include", "*")));
      beans.accept(context);
      context.registerBean(SimpleMeterRegistry.class, () -> new SimpleMeterRegistry());
      context.registerBean(OpenTelemetry.class, OpenTelemetry::noop);
      context.register(
          Ping.class,
          FenceAutoConfiguration.class,
          MetricsAutoConfiguration.class,
          TracingAutoConfiguration.class,
          EndpointAutoConfiguration.class);
      context.refresh();

      assertThat(context.getBeanDefinitionNames())
          .noneMatch(name -> name.startsWith("fence") || name.startsWith("work"));
    }
  }
}
