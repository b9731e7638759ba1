package dev.handofffence.test;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.Deque;
import java.util.concurrent.ConcurrentLinkedDeque;
import javax.sql.ConnectionEvent;
import javax.sql.ConnectionEventListener;
import javax.sql.PooledConnection;
import org.jspecify.annotations.Nullable;
import org.postgresql.ds.PGConnectionPoolDataSource;
import org.postgresql.ds.PGSimpleDataSource;

/** Keeps connections for their next use; opens as many as are wanted. Thread-safe. */
final class PooledDataSource extends PGSimpleDataSource implements AutoCloseable {

  private static final long serialVersionUID = 1L;

  private final transient Deque<PooledConnection> idle = new ConcurrentLinkedDeque<>();
  private transient volatile boolean closed;

  @Override
  public Connection getConnection() throws SQLException {
    PooledConnection next = idle.pollLast();
    return (next == null ? open() : next).getConnection();
  }

  private PooledConnection open() throws SQLException {
    PGConnectionPoolDataSource source = new PGConnectionPoolDataSource();
    source.setUrl(getUrl());
    source.setUser(getUser());
    source.setPassword(getPassword());
    PooledConnection connection = source.getPooledConnection();
    connection.addConnectionEventListener(new ReturnToPool());
    return connection;
  }

  private final class ReturnToPool implements ConnectionEventListener {

    private volatile boolean broken;

    @Override
    public void connectionClosed(ConnectionEvent event) {
      PooledConnection connection = (PooledConnection) event.getSource();
      if (closed || broken) {
        close(connection);
      } else {
        idle.addLast(connection);
      }
    }

    @Override
    public void connectionErrorOccurred(ConnectionEvent event) {
      broken = true;
    }
  }

  @Override
  public void close() {
    closed = true;
    for (PooledConnection next = idle.poll(); next != null; next = idle.poll()) {
      close(next);
    }
  }

  private static void close(@Nullable PooledConnection connection) {
    try {
      if (connection != null) {
        connection.close();
      }
    } catch (SQLException e) {
      // The database is dropped with all its connections.
    }
  }
}
