package dev.handofffence.testing;

import java.sql.Connection;
import java.sql.SQLException;
import org.jspecify.annotations.Nullable;
import org.postgresql.ds.PGSimpleDataSource;

/**
 * A data source whose sessions use {@link PostgresServer#TIME_ZONE}. It runs {@code SET TIME ZONE}
 * on each new connection, because the driver overrides the server's default with the JVM's time
 * zone.
 */
final class ZonedDataSource extends PGSimpleDataSource {

  private static final long serialVersionUID = 1L;

  @Override
  public Connection getConnection(@Nullable String user, @Nullable String password)
      throws SQLException {
    Connection connection = super.getConnection(user, password);
    try (var statement = connection.createStatement()) {
      statement.execute("SET TIME ZONE '" + PostgresServer.TIME_ZONE + "'");
      return connection;
    } catch (SQLException e) {
      connection.close();
      throw e;
    }
  }
}
