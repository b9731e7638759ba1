package dev.handofffence.failover;

import static org.awaitility.Awaitility.await;

import dev.handofffence.WorkQueue;
import dev.handofffence.worker.Worker;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import javax.sql.DataSource;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;
import org.springframework.jdbc.datasource.DelegatingDataSource;

/**
 * A running worker whose access to the database a test can cut and restore. Its heartbeats are so
 * rare that it stores a counter update only when it connects, and right after a failover.
 */
final class Link implements AutoCloseable {

  private final List<Connection> connections = new CopyOnWriteArrayList<>();
  private final Worker worker;
  private boolean isCut;

  /** Starts a worker, and waits until it is registered. */
  Link(Merchant merchant, DataSource runtime, String name) {
    DataSource source =
        new DelegatingDataSource(runtime) {
          @Override
          public Connection getConnection() throws SQLException {
            return connect(runtime);
          }
        };
    worker =
        merchant
            .worker(WorkQueue.of(DSL.using(source, SQLDialect.POSTGRES)))
            .name(name)
            .heartbeatInterval(Duration.ofMinutes(5))
            .start();
    await().atMost(Merchant.TIMEOUT).until(() -> worker.health().isHealthy());
  }

  private synchronized Connection connect(DataSource runtime) throws SQLException {
    if (isCut) {
      throw new SQLException("The network is down", "08001");
    }
    Connection connection = runtime.getConnection();
    connections.add(connection);
    return connection;
  }

  synchronized void cut() {
    isCut = true;
    for (Connection connection : connections) {
      try {
        connection.abort(Runnable::run);
      } catch (SQLException e) {
        throw new IllegalStateException(e);
      }
    }
    connections.clear();
  }

  synchronized void restore() {
    isCut = false;
  }

  /** Stops the worker without letting it tell the database. */
  void kill() {
    cut();
    close();
  }

  @Override
  public void close() {
    worker.close();
  }
}
