package dev.handofffence.test.soak;

import dev.handofffence.worker.Worker;
import java.io.Serial;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.postgresql.ds.PGSimpleDataSource;

/** An instance of the application with a background worker, which can lose its network or die. */
final class Instance {

  final String name;

  private final Shop shop;
  private final List<Connection> connections = new ArrayList<>();
  private final Worker worker;
  private boolean isCut;

  /** Starts the worker, and waits until it is registered. */
  Instance(Shop shop, String name) {
    this.shop = shop;
    this.name = name;
    var network =
        new PGSimpleDataSource() {
          @Serial private static final long serialVersionUID = 1L;

          @Override
          public Connection getConnection() throws SQLException {
            return connect();
          }
        };
    shop.journal.log(name + " starts");
    // With rare counter updates, it is often only the last claim that reveals a loss.
    worker =
        shop.worker(shop.connect(network), StalledWorker.Stall.NEVER)
            .name(name)
            .concurrency(2)
            .heartbeatInterval(Duration.ofMinutes(5))
            .pollInterval(Duration.ofMillis(20), Duration.ofMillis(200))
            .drainTimeout(Duration.ofMillis(1))
            .stopTimeout(Duration.ofSeconds(1))
            .start();
    Database.await(name + " to start", () -> worker.health().isHealthy());
  }

  private synchronized Connection connect() throws SQLException {
    if (isCut) {
      throw new SQLException("The network is down", "08001");
    }
    Connection connection = shop.database.connect();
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

  synchronized void reconnect() {
    isCut = false;
  }

  void kill() {
    shop.journal.log(name + " dies");
    shop.journal.count("workers that died");
    cut();
    worker.close();
  }

  void stop() {
    if (!worker.drain(Simulation.TIMEOUT)) {
      throw new IllegalStateException(name + " did not stop");
    }
  }
}
