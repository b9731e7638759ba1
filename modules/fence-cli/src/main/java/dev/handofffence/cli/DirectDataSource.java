package dev.handofffence.cli;

import java.sql.Connection;
import java.sql.SQLException;
import org.postgresql.ds.PGSimpleDataSource;

/** A data source without a pool, whose failure to connect can be told from that of a statement. */
final class DirectDataSource extends PGSimpleDataSource {

  private static final long serialVersionUID = 1L;

  @Override
  public Connection getConnection() throws SQLException {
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
      super(cause.getMessage(), cause.getSQLState(), cause);
    }
  }
}
