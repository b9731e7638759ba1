package dev.handofffence.testing;

import java.sql.Connection;
import java.sql.SQLException;
import org.jspecify.annotations.Nullable;
import org.postgresql.ds.PGSimpleDataSource;

/**
 * A data source that runs {@code SET ROLE} on each new connection. PostgreSQL 16.5, the version of
 * the pinned image, ignores the startup option {@code role}.
 */
final class RoleDataSource extends PGSimpleDataSource {

  private static final long serialVersionUID = 1L;

  private final String role;

  RoleDataSource(String role) {
    this.role = role;
  }

  @Override
  public Connection getConnection(@Nullable String user, @Nullable String password)
      throws SQLException {
    Connection connection = super.getConnection(user, password);
    try (var statement = connection.createStatement()) {
      statement.execute("SET ROLE " + statement.enquoteIdentifier(role, true));
      return connection;
    } catch (SQLException e) {
      connection.close();
      throw e;
    }
  }
}
