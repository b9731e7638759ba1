package dev.handofffence.spring;

import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import dev.handofffence.spring.FenceProperties.Credentials;
import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.SQLException;
import javax.sql.DataSource;
import org.postgresql.ds.PGSimpleDataSource;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.jdbc.datasource.TransactionAwareDataSourceProxy;

/**
 * The application's database. Data sources for other roles are not beans, because a second
 * DataSource bean would disable the auto-configured one.
 */
final class Database {

  private final DataSource source;

  private Database(DataSource source) {
    this.source =
        source instanceof TransactionAwareDataSourceProxy proxy
                && proxy.getTargetDataSource() != null
            ? proxy.getTargetDataSource()
            : source;
  }

  static Database of(FenceProperties properties, BeanFactory beans) {
    if (properties.datasource() != null) {
      return new Database(beans.getBean(properties.datasource(), DataSource.class));
    }
    ObjectProvider<DataSource> candidates = beans.getBeanProvider(DataSource.class);
    DataSource only = candidates.getIfUnique();
    if (only != null) {
      return new Database(only);
    } else if (candidates.stream().findAny().isPresent()) {
      throw new SetupException(
          "The application has several DataSource beans, and none of them is primary.",
          "Set fence.datasource to the name of the bean that the queue should use.");
    }
    throw new SetupException(
        "The application has no DataSource bean.",
        "Add spring-boot-starter-jdbc and set spring.datasource.url to a PostgreSQL database.");
  }

  DataSource source() {
    return source;
  }

  /** Returns an unpooled data source for the same database with other credentials. */
  DataSource as(Credentials credentials) {
    PGSimpleDataSource other = new PGSimpleDataSource();
    other.setUrl(readMetadata(DatabaseMetaData::getURL));
    other.setUser(credentials.username());
    other.setPassword(credentials.password());
    return other;
  }

  /** Returns the application's database role. */
  String user() {
    return readMetadata(DatabaseMetaData::getUserName);
  }

  private interface MetadataReader {
    String of(DatabaseMetaData details) throws SQLException;
  }

  private String readMetadata(MetadataReader reader) {
    try (Connection connection = source.getConnection()) {
      return reader.of(connection.getMetaData());
    } catch (SQLException e) {
      throw new FenceException(Problem.STORE_UNAVAILABLE, null, e);
    }
  }
}
