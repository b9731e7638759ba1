package dev.handofffence.spring;

import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import dev.handofffence.spring.FenceProperties.Login;
import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.SQLException;
import javax.sql.DataSource;
import org.postgresql.ds.PGSimpleDataSource;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.jdbc.datasource.TransactionAwareDataSourceProxy;

/**
 * The application's database. Other logins get connections of their own, which are no beans: a
 * second DataSource bean would take the place of the application's.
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
          "Set fence.datasource to the name of the bean that Work is kept in.");
    }
    throw new SetupException(
        "The application has no DataSource bean.",
        "Add spring-boot-starter-jdbc and set spring.datasource.url to a PostgreSQL database.");
  }

  DataSource source() {
    return source;
  }

  /** Returns connections of another login to the same place: few and short, so without a pool. */
  DataSource as(Login login) {
    PGSimpleDataSource other = new PGSimpleDataSource();
    other.setUrl(ask(DatabaseMetaData::getURL));
    other.setUser(login.username());
    other.setPassword(login.password());
    return other;
  }

  /** Returns the login of the application. */
  String user() {
    return ask(DatabaseMetaData::getUserName);
  }

  private interface Question {
    String of(DatabaseMetaData facts) throws SQLException;
  }

  private String ask(Question question) {
    try (Connection connection = source.getConnection()) {
      return question.of(connection.getMetaData());
    } catch (SQLException e) {
      throw new FenceException(Problem.STORE_UNAVAILABLE, null, e);
    }
  }
}
