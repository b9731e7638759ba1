package dev.handofffence.tenants;

import com.zaxxer.hikari.HikariDataSource;
import dev.handofffence.spring.StoreRouting;
import java.util.HashMap;
import java.util.Map;
import javax.sql.DataSource;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.env.Environment;
import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;

/** Routes the application's transactions and the queue with one directory. */
@Configuration
public class Databases implements AutoCloseable {

  private final Map<String, HikariDataSource> pools;

  Databases(Environment environment) {
    var type = Bindable.mapOf(String.class, HikariDataSource.class);
    pools = Binder.get(environment).bind("shop.databases", type).get();
  }

  @Bean
  StoreRouting stores(TenantDirectory directory) {
    return StoreRouting.of(pools, directory::databaseOf);
  }

  @Bean
  DataSource dataSource(TenantDirectory directory, @Value("${fence.local-store}") String local) {
    var routing =
        new AbstractRoutingDataSource() {
          @Override
          protected Object determineCurrentLookupKey() {
            String tenant = CurrentTenant.NAME.get();
            return tenant.equals(CurrentTenant.NONE) ? local : directory.databaseOf(tenant);
          }
        };
    routing.setTargetDataSources(new HashMap<>(pools));
    return routing;
  }

  @Override
  public void close() {
    pools.values().forEach(HikariDataSource::close);
  }
}
