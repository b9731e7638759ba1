package dev.handofffence.spring;

import java.sql.Connection;
import javax.sql.DataSource;
import org.jooq.ConnectionProvider;
import org.springframework.jdbc.datasource.DataSourceUtils;

/** Provides jOOQ with the connection of the current Spring transaction. */
record JoinedConnection(DataSource database) implements ConnectionProvider {

  @Override
  public Connection acquire() {
    return DataSourceUtils.getConnection(database);
  }

  @Override
  public void release(Connection connection) {
    DataSourceUtils.releaseConnection(connection, database);
  }
}
