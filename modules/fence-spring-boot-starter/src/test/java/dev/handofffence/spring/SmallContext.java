package dev.handofffence.spring;

import dev.handofffence.testing.PostgresServer;
import java.util.Map;
import java.util.function.Consumer;
import javax.sql.DataSource;
import org.springframework.boot.convert.ApplicationConversionService;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.core.env.MapPropertySource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.PlatformTransactionManager;

/**
 * Starts a Spring context with only the given beans, {@link FenceAutoConfiguration} and {@link
 * TracingAutoConfiguration}. This is faster than starting a Spring Boot application.
 */
final class SmallContext {

  private SmallContext() {}

  /** The beans that Spring Boot configures for a single DataSource. */
  static class OneDatabase {

    @Bean
    DataSource dataSource(TestDatabase database) {
      return PostgresServer.shared()
          .dataSource(database.name(), database.username(), TestDatabase.PASSWORD);
    }

    @Bean
    PlatformTransactionManager transactionManager(DataSource dataSource) {
      return new JdbcTransactionManager(dataSource);
    }
  }

  static AnnotationConfigApplicationContext start(
      TestDatabase database, Map<String, Object> settings, Class<?>... beans) {
    return start(
        context -> context.registerBean(TestDatabase.class, () -> database), settings, beans);
  }

  static AnnotationConfigApplicationContext start(
      Consumer<AnnotationConfigApplicationContext> setup,
      Map<String, Object> settings,
      Class<?>... beans) {
    AnnotationConfigApplicationContext context = new AnnotationConfigApplicationContext();
    context.getEnvironment().getPropertySources().addFirst(new MapPropertySource("test", settings));
    context.getBeanFactory().setConversionService(new ApplicationConversionService());
    setup.accept(context);
    for (Class<?> bean : beans) {
      context.register(bean);
    }
    context.register(FenceAutoConfiguration.class, TracingAutoConfiguration.class);
    try {
      context.refresh();
      return context;
    } catch (RuntimeException e) {
      context.close();
      throw e;
    }
  }
}
