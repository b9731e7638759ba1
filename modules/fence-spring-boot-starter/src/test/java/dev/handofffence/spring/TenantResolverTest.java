package dev.handofffence.spring;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.handofffence.tenants.CurrentTenant;
import jakarta.persistence.EntityManagerFactory;
import java.util.Map;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.springframework.context.annotation.Bean;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.orm.jpa.vendor.HibernateJpaVendorAdapter;

/** Verifies that a worker does not start if nothing would set Hibernate's tenant for it. */
class TenantResolverTest {

  /** The queue uses the JDBC manager, but its callbacks can still call JPA services. */
  static class SecondManager {

    @Bean
    LocalContainerEntityManagerFactoryBean entityManagerFactory(TestDatabase database) {
      DataSource own = new SmallContext.OneDatabase().dataSource(database);
      var factory = new LocalContainerEntityManagerFactoryBean();
      factory.setJpaVendorAdapter(new HibernateJpaVendorAdapter());
      factory.setDataSource(own);
      factory.setPackagesToScan(CurrentTenant.class.getPackageName());
      factory.setJpaPropertyMap(
          Map.of("hibernate.tenant_identifier_resolver", new CurrentTenant()));
      return factory;
    }

    @Bean
    JpaTransactionManager jpaManager(EntityManagerFactory factory) {
      return new JpaTransactionManager(factory);
    }
  }

  @Test
  void resolverWithoutABinder_failsStartup() {
    Class<?>[] beans = {SmallContext.OneDatabase.class, SecondManager.class, Ping.class};

    assertThatThrownBy(() -> SmallContext.start(TestDatabase.deployed(), Map.of(), beans).close())
        .rootCause()
        .hasMessageContainingAll("Hibernate has a tenant resolver", "Declare a ScopeBinder bean");
  }
}
