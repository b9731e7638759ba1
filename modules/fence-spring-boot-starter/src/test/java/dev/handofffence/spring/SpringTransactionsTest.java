package dev.handofffence.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.handofffence.spring.SmallContext.OneDatabase;
import jakarta.persistence.Entity;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import jakarta.persistence.Id;
import java.io.IOException;
import java.util.Objects;
import javax.sql.DataSource;
import org.hibernate.jpa.HibernatePersistenceProvider;
import org.jooq.Configuration;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;
import org.jooq.impl.DefaultConfiguration;
import org.junit.jupiter.api.Test;
import org.springframework.orm.jpa.EntityManagerFactoryUtils;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.orm.jpa.vendor.HibernateJpaVendorAdapter;

/**
 * Tests {@link SpringTransactions} with a JPA transaction manager. JPA is harder to support than
 * plain JDBC, because changed entities reach the database only when they are flushed.
 */
class SpringTransactionsTest {

  private static final TestDatabase DATABASE = TestDatabase.deployed();

  private final DataSource source = new OneDatabase().dataSource(DATABASE);
  private final EntityManagerFactory entityManagerFactory = entityManagerFactory(source);
  private final JpaTransactionManager manager = new JpaTransactionManager(entityManagerFactory);
  private final Configuration configuration = new DefaultConfiguration().set(SQLDialect.POSTGRES);
  private final SpringTransactions transactions =
      new SpringTransactions(source, () -> manager, () -> configuration);

  @Entity(name = "note")
  static class Note {
    @Id String text = "";
  }

  static EntityManagerFactory entityManagerFactory(DataSource source) {
    return entityManagerFactory(source, SpringTransactionsTest.class);
  }

  /** Creates the tables of the entities in the package of the given class. */
  static EntityManagerFactory entityManagerFactory(DataSource source, Class<?> neighbor) {
    LocalContainerEntityManagerFactoryBean factory = new LocalContainerEntityManagerFactoryBean();
    HibernateJpaVendorAdapter hibernate = new HibernateJpaVendorAdapter();
    hibernate.setGenerateDdl(true);
    factory.setJpaVendorAdapter(hibernate);
    factory.setPersistenceProviderClass(HibernatePersistenceProvider.class);
    factory.setDataSource(source);
    factory.setPackagesToScan(neighbor.getPackageName());
    factory.afterPropertiesSet();
    return Objects.requireNonNull(factory.getObject());
  }

  private void persistNote(String text) {
    Note note = new Note();
    note.text = text;
    EntityManager entityManager =
        EntityManagerFactoryUtils.getTransactionalEntityManager(entityManagerFactory);
    Objects.requireNonNull(entityManager).persist(note);
  }

  private static int count(Configuration tx, String text) {
    return tx.dsl().fetchCount(DSL.table("note"), DSL.condition("text = ?", text));
  }

  @Test
  void changedEntities_areWrittenByFlush() {
    int rowCount =
        transactions.inNewTransaction(tx -> {
          persistNote("flushed");
          assertThat(count(tx, "flushed")).isZero();
          transactions.flush(tx);
          return count(tx, "flushed");
        });
    assertThat(rowCount).isEqualTo(1);
  }

  @Test
  void applicationConfiguration_isNotModified() {
    // Spring's transaction status must be stored in a copy of the jOOQ configuration.
    assertThat(transactions.<Integer>inNewTransaction(tx -> tx.data().size())).isEqualTo(1);
    assertThat(configuration.data()).isEmpty();
  }

  @Test
  void failedTransaction_isRolledBack() {
    assertThatThrownBy(() ->
            transactions.inNewTransaction(tx -> {
              tx.dsl().execute("insert into note values ('undone')");
              throw new IOException("checked");
            }))
        .hasRootCauseMessage("checked");
    assertThat(transactions.<Integer>inNewTransaction(tx -> count(tx, "undone"))).isZero();
  }
}
