package shop;

import com.zaxxer.hikari.HikariDataSource;
import dev.handofffence.WorkDefinition;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import javax.sql.DataSource;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;

/** The shop with its own connection pool, in this JVM. */
record ShopInstance(ConfigurableApplicationContext context, HikariDataSource pool)
    implements AutoCloseable {

  static ShopInstance start(
      String name,
      DataSource database,
      Providers providers,
      List<Object> beans,
      String... settings) {
    var pool = new HikariDataSource();
    pool.setDataSource(database);
    pool.setMaximumPoolSize(10);
    pool.setConnectionInitSql("SET application_name = '" + name + "'");
    List<String> arguments = new ArrayList<>(providers.arguments());
    Collections.addAll(arguments, "--server.port=0", "--spring.main.banner-mode=off");
    // The simulated clock is already in the schema.
    Collections.addAll(
        arguments,
        "--spring.flyway.baseline-on-migrate=true",
        "--spring.flyway.baseline-version=0");
    Collections.addAll(arguments, settings);
    return new ShopInstance(
        new SpringApplicationBuilder(ShopApplication.class)
            .initializers(context -> {
              context.getBeanFactory().registerSingleton("dataSource", pool);
              beans.forEach(bean ->
                  context.getBeanFactory().registerSingleton(bean.getClass().getName(), bean));
            })
            .run(arguments.toArray(String[]::new)),
        pool);
  }

  <T> T bean(Class<T> type) {
    return context.getBean(type);
  }

  WorkDefinition<?, ?> definition(String bean) {
    return context.getBean(bean, WorkDefinition.class);
  }

  ShopClient client() {
    return new ShopClient(
        context.getEnvironment().getRequiredProperty("local.server.port", int.class));
  }

  @Override
  public void close() {
    context.close();
    pool.close();
  }
}
