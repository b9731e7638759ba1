package dev.handofffence.internal.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.zaxxer.hikari.HikariDataSource;
import dev.handofffence.fixture.DurableDatabase;
import dev.handofffence.fixture.Network;
import java.net.Socket;
import java.sql.SQLException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

/**
 * Tests that a worker thread's dedicated connection is validated after an idle period, and when it
 * is aborted.
 */
class StoreConnectionTest {

  private final AtomicLong now = new AtomicLong();

  /**
   * If the dead connection were kept, the next job could be delayed until the network timeout
   * expires.
   */
  @Test
  void deadIdleConnection_isReplacedBeforeUse() throws SQLException {
    try (DurableDatabase database = DurableDatabase.fresh();
        StoreConnection connection = new StoreConnection(database.runtime(), now::get)) {
      int first = backendPid(connection);
      database.execute("SELECT pg_terminate_backend(" + first + ", 300000)");
      now.addAndGet(TimeUnit.MINUTES.toNanos(2));

      connection.open();

      assertThat(backendPid(connection)).isNotEqualTo(first);
    }
  }

  @Test
  void liveIdleConnection_isKept() throws SQLException {
    try (DurableDatabase database = DurableDatabase.fresh();
        StoreConnection connection = new StoreConnection(database.runtime(), now::get)) {
      int first = backendPid(connection);
      now.addAndGet(TimeUnit.MINUTES.toNanos(2));

      connection.open();

      assertThat(backendPid(connection)).isEqualTo(first);
    }
  }

  @Test
  void errorWhileUnlocking_abortsTheSession() throws Exception {
    try (DurableDatabase database = DurableDatabase.create();
        Network network = new Network();
        HikariDataSource pool = network.pool(database, 1)) {
      StoreConnection connection = StoreConnection.holdingLocks(pool, 7);
      connection.open();
      CompletableFuture<Socket> locked = new CompletableFuture<>();
      network.onRequest(link -> {
        if (Network.isCalledBy("SessionLockSql.unlock") && locked.complete(link)) {
          throw new OutOfMemoryError("Java heap space");
        }
      });

      assertThatThrownBy(connection::close).isInstanceOf(OutOfMemoryError.class);

      assertThat(locked).isCompletedWithValueMatching(Socket::isClosed);
    }
  }

  private static int backendPid(StoreConnection connection) throws SQLException {
    return connection.execute(c -> {
      try (var statement = c.createStatement();
          var row = statement.executeQuery("SELECT pg_backend_pid()")) {
        row.next();
        return row.getInt(1);
      }
    });
  }
}
