package dev.handofffence.benchmarks;

import jakarta.persistence.Column;
import jakarta.persistence.Entity;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import jakarta.persistence.Id;
import jakarta.persistence.LockModeType;
import jakarta.persistence.Table;
import java.util.Objects;
import javax.sql.DataSource;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.orm.jpa.SharedEntityManagerCreator;
import org.springframework.orm.jpa.persistenceunit.PersistenceManagedTypes;
import org.springframework.orm.jpa.vendor.HibernateJpaVendorAdapter;
import org.springframework.transaction.PlatformTransactionManager;

/** The database steps of a payment, written with Hibernate. They join the Spring transaction. */
final class JpaPayments implements AutoCloseable {

  final PlatformTransactionManager transactionManager;
  private final EntityManagerFactory factory;
  private final EntityManager entities;

  JpaPayments(DataSource pool) {
    var builder = new LocalContainerEntityManagerFactoryBean();
    builder.setDataSource(pool);
    builder.setJpaVendorAdapter(new HibernateJpaVendorAdapter());
    builder.setManagedTypes(
        PersistenceManagedTypes.of(
            Customer.class.getName(), LedgerRow.class.getName(), Purchase.class.getName()));
    builder.afterPropertiesSet();
    this.factory = Objects.requireNonNull(builder.getObject());
    this.transactionManager = new JpaTransactionManager(factory);
    this.entities = SharedEntityManagerCreator.createSharedEntityManager(factory);
  }

  void authorize(int order) {
    entities.find(Customer.class, order % Shop.CUSTOMERS, LockModeType.PESSIMISTIC_WRITE);
    var row = new LedgerRow();
    row.order = order;
    entities.persist(row);
  }

  void markPaid(int order) {
    entities.find(Purchase.class, order).paid = true;
  }

  @Override
  public void close() {
    factory.close();
  }

  @Entity
  @Table(name = "customer")
  static class Customer {
    @Id int id;
    boolean active;
  }

  @Entity
  @Table(name = "ledger")
  static class LedgerRow {
    @Id
    @Column(name = "order_id")
    int order;
  }

  @Entity
  @Table(name = "orders")
  static class Purchase {
    @Id int id;
    boolean paid;
  }
}
