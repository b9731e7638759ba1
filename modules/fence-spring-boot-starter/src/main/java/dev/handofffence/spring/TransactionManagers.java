package dev.handofffence.spring;

import java.util.List;
import javax.sql.DataSource;
import org.springframework.beans.BeanWrapperImpl;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.jdbc.datasource.TransactionAwareDataSourceProxy;
import org.springframework.transaction.PlatformTransactionManager;

/** Finds the transaction manager of a DataSource among those of the application. */
final class TransactionManagers {

  private TransactionManagers() {}

  /** Returns the primary one if it is for this DataSource, else the first that is. */
  static PlatformTransactionManager of(
      DataSource database, ObjectProvider<PlatformTransactionManager> all) {
    PlatformTransactionManager primary = all.getIfUnique();
    if (primary != null && manages(primary, database)) {
      return primary;
    }
    List<PlatformTransactionManager> fitting =
        all.orderedStream().filter(each -> manages(each, database)).toList();
    if (fitting.isEmpty()) {
      throw new SetupException(
          "No transaction manager of the application belongs to the DataSource that Work is kept"
              + " in.",
          "Define a JdbcTransactionManager or JpaTransactionManager for this DataSource, or set"
              + " fence.datasource to the one that has a manager. JTA is not supported.");
    }
    return fitting.get(0);
  }

  /** Those of JDBC, JPA and Hibernate have this property, but no type in common that has it. */
  private static boolean manages(PlatformTransactionManager manager, DataSource database) {
    BeanWrapperImpl properties = new BeanWrapperImpl(manager);
    return properties.isReadableProperty("dataSource")
        && properties.getPropertyValue("dataSource") instanceof DataSource managed
        && isSame(managed, database);
  }

  private static boolean isSame(DataSource managed, DataSource database) {
    return managed == database
        || (managed instanceof TransactionAwareDataSourceProxy proxy
            && proxy.getTargetDataSource() == database);
  }
}
