package dev.handofffence.spring;

import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import javax.sql.DataSource;
import org.jooq.Configuration;
import org.jooq.ConnectionProvider;
import org.jooq.DSLContext;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;
import org.jooq.impl.DataSourceConnectionProvider;
import org.jooq.impl.DefaultConfiguration;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.BeanFactoryUtils;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.util.function.SingletonSupplier;

/**
 * Chooses the jOOQ configuration that handoff and completion callbacks receive: the application's
 * own for the queue's database, or a blank one if it has none. A {@code DSLContext} may need the
 * transaction manager, which may in turn depend on the queue. Choosing while the queue is created
 * would then be a circular dependency, so the choice is deferred until all beans exist.
 */
final class ApplicationJooq implements SmartInitializingSingleton {

  private static final String FIX =
      "Set fence.dsl-context to the name of the DSLContext bean that callbacks should use.";

  /** Identifies a database by its name and the time at which its server started. */
  private static final String DATABASE =
      "select current_database(), extract(epoch from pg_postmaster_start_time())";

  private static final String SEARCH_PATH = "select current_schemas(false)::text";

  private final DataSource database;
  private final @Nullable String beanName;
  private final ListableBeanFactory beans;
  private final SingletonSupplier<Configuration> chosen =
      SingletonSupplier.of(() -> choose().derive(SQLDialect.POSTGRES));

  ApplicationJooq(DataSource database, @Nullable String beanName, ListableBeanFactory beans) {
    this.database = database;
    this.beanName = beanName;
    this.beans = beans;
  }

  Configuration configuration() {
    return chosen.obtain();
  }

  @Override
  public void afterSingletonsInstantiated() {
    configuration();
  }

  /**
   * Takes the bean that {@code fence.dsl-context} names. If that is not set ({@link #beanName} is
   * null), takes the primary {@code DSLContext} if it uses the queue's database, or else the only
   * bean that does. Plain {@code Configuration} beans count only if there is no {@code DSLContext}.
   */
  private Configuration choose() {
    if (beanName != null) {
      return beans.getBean(beanName, DSLContext.class).configuration();
    }
    DSLContext primary = beans.getBeanProvider(DSLContext.class).getIfUnique();
    if (primary != null && usesDatabase("The primary DSLContext", primary.configuration())) {
      return primary.configuration();
    }
    Map<String, Configuration> candidates = new TreeMap<>();
    BeanFactoryUtils.beansOfTypeIncludingAncestors(beans, DSLContext.class)
        .forEach((name, dsl) -> candidates.put(name, dsl.configuration()));
    if (candidates.isEmpty()) {
      candidates.putAll(BeanFactoryUtils.beansOfTypeIncludingAncestors(beans, Configuration.class));
    }
    candidates
        .entrySet()
        .removeIf(bean -> !usesDatabase("The bean '" + bean.getKey() + "'", bean.getValue()));
    if (Set.copyOf(candidates.values()).size() > 1) {
      throw new SetupException(
          "The beans %s configure jOOQ for the queue's database, and none of them is primary."
              .formatted(candidates.keySet()),
          FIX);
    }
    return candidates.values().stream().findAny().orElseGet(DefaultConfiguration::new);
  }

  /**
   * Whether a configuration leads to the queue's database. It can do so through another pool or a
   * wrapper, so this asks the server instead of comparing objects.
   */
  private boolean usesDatabase(String bean, Configuration configuration) {
    ConnectionProvider connections = configuration.connectionProvider();
    if (connections instanceof DataSourceConnectionProvider provider
        && target(provider.dataSource()).equals(target(database))) {
      return true;
    }
    if (!Set.of(SQLDialect.POSTGRES, SQLDialect.DEFAULT).contains(configuration.family())) {
      return false;
    }
    ConnectionProvider own = new DataSourceConnectionProvider(database);
    if (!ask(bean, connections, DATABASE).equals(ask("The queue", own, DATABASE))) {
      return false;
    }
    // A callback gets this configuration, but runs on the queue's connections. If those have
    // another search_path, the application's unqualified table names could mean other tables.
    if (!ask(bean, connections, SEARCH_PATH).equals(ask("The queue", own, SEARCH_PATH))) {
      throw new SetupException(
          bean + " uses the queue's database, but its connections have another search_path.",
          "Set fence.datasource to the DataSource of that DSLContext, or name another bean in fence.dsl-context.");
    }
    return true;
  }

  /** Returns the row that a query selects, or the name of a product other than PostgreSQL. */
  private static Object ask(String bean, ConnectionProvider connections, String query) {
    try {
      DSLContext server = DSL.using(connections, SQLDialect.POSTGRES);
      String product = server.connectionResult(c -> c.getMetaData().getDatabaseProductName());
      return product.equals("PostgreSQL") ? server.fetchSingle(query).intoList() : product;
    } catch (RuntimeException e) {
      SetupException failure =
          new SetupException(bean + " cannot connect, so its database is unknown.", FIX);
      failure.addSuppressed(e);
      throw failure;
    }
  }

  private static DataSource target(DataSource source) {
    return source instanceof DelegatingDataSource proxy && proxy.getTargetDataSource() != null
        ? target(proxy.getTargetDataSource())
        : source;
  }
}
