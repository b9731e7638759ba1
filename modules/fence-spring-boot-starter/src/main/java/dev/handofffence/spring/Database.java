package dev.handofffence.spring;

import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import dev.handofffence.spring.FenceProperties.Credentials;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;
import java.util.Properties;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.jdbc.datasource.TransactionAwareDataSourceProxy;
import org.springframework.jdbc.datasource.UserCredentialsDataSourceAdapter;

/**
 * Holds the application's DataSource, and creates additional data sources for other roles in the
 * same database. The additional data sources are not beans. If they were, Spring Boot would stop
 * auto-configuring the application's DataSource.
 */
final class Database {

  private final DataSource source;

  /** The JDBC URL for additional roles, or null to copy the settings of the application's pool. */
  private final @Nullable String roleUrl;

  private Database(DataSource source, @Nullable String roleUrl) {
    this.roleUrl = roleUrl;
    this.source =
        source instanceof TransactionAwareDataSourceProxy proxy
                && proxy.getTargetDataSource() != null
            ? proxy.getTargetDataSource()
            : source;
  }

  static Database of(FenceProperties properties, BeanFactory beans) {
    if (properties.datasource() != null) {
      return new Database(
          beans.getBean(properties.datasource(), DataSource.class), properties.roleUrl());
    }
    DataSource unique = beans.getBeanProvider(DataSource.class).getIfUnique();
    if (unique == null) {
      throw new SetupException(
          "The application has several DataSource beans, and none of them is primary.",
          "Set fence.datasource to the name of the bean that the queue should use.");
    }
    return new Database(unique, properties.roleUrl());
  }

  DataSource source() {
    return source;
  }

  /** Returns an unpooled data source for the same database with other credentials. */
  DataSource as(Credentials credentials) {
    var adapter = new UserCredentialsDataSourceAdapter();
    adapter.setTargetDataSource(
        roleUrl == null ? DriverSettings.of(source) : DriverSettings.of(roleUrl, new Properties()));
    adapter.setUsername(credentials.username());
    Optional.ofNullable(credentials.password()).ifPresent(adapter::setPassword);
    return adapter;
  }

  /** Returns the application's database role. */
  String user() {
    try (Connection connection = source.getConnection()) {
      return connection.getMetaData().getUserName();
    } catch (SQLException e) {
      throw new FenceException(Problem.STORE_UNAVAILABLE, null, e);
    }
  }
}
