package dev.handofffence.cli;

import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import org.postgresql.ds.PGSimpleDataSource;

/**
 * A data source without a pool. It wraps a failure to connect in a {@link NotConnectedException},
 * so that callers can distinguish it from the failure of a statement.
 */
final class DirectDataSource extends PGSimpleDataSource {

  private static final long serialVersionUID = 1L;

  private boolean switchesRole;

  /**
   * Makes new sessions switch to a role. The role is requested in the connection's startup options,
   * which a pooler may refuse or drop, so the caller must verify the switch.
   *
   * <p>PostgreSQL 16.5 and 17.1 ignore the startup option {@code role}. The name is therefore also
   * sent in a custom option, from which {@link #getConnection()} sets the role after connecting.
   */
  void actAs(String role) {
    // The server splits the options at whitespace, unless a backslash precedes it.
    String escaped = role.replaceAll("[\\s\\\\]", "\\\\$0");
    String others = getOptions() == null ? "" : getOptions() + " ";
    setOptions(others + "-c role=" + escaped + " -c " + RolesSql.STARTUP_ROLE + "=" + escaped);
    switchesRole = true;
  }

  @Override
  public Connection getConnection() throws SQLException {
    Connection connection = connect();
    try {
      if (switchesRole) {
        RolesSql.applyStartupRole(connection);
      }
      return connection;
    } catch (SQLException e) {
      connection.close();
      throw e;
    }
  }

  private Connection connect() throws SQLException {
    try {
      return super.getConnection();
    } catch (SQLException e) {
      throw new NotConnectedException(e);
    }
  }

  /** The server is unreachable or has refused the login, which it can do with many SQLSTATEs. */
  static final class NotConnectedException extends SQLException {

    private static final long serialVersionUID = 1L;

    private NotConnectedException(SQLException cause) {
      super(describe(cause), cause.getSQLState(), cause);
    }

    /** For an unknown host or a timeout, the driver says only that the attempt failed. */
    private static String describe(SQLException failure) {
      String message = String.valueOf(failure.getMessage());
      return failure.getCause() instanceof IOException network
              && !message.contains(String.valueOf(network.getMessage()))
          ? message + " (" + network + ")"
          : message;
    }
  }
}
