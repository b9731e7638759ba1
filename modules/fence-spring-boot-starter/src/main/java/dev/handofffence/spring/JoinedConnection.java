package dev.handofffence.spring;

import java.sql.Connection;
import javax.sql.DataSource;
import org.jooq.ConnectionProvider;
import org.springframework.jdbc.datasource.DataSourceUtils;

/** Gives jOOQ the connection of the Spring transaction that is open on this thread. */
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
