package dev.handofffence.internal.jdbc;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.fixture.DurableDatabase;
import java.sql.SQLException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

/** A connection that a thread of a worker keeps to itself. */
class StoreConnectionTest {

  private final AtomicLong now = new AtomicLong();

  /**
   * The first job after a quiet night once waited 20 seconds for a connection that was long dead.
   */
  @Test
  void connectionThatDiedWhileItWasIdle_isReplacedBeforeItIsNeeded() throws SQLException {
    try (DurableDatabase database = DurableDatabase.create();
        StoreConnection connection = new StoreConnection(database.runtime(), now::get)) {
      int first = session(connection);
      database.execute("SELECT pg_terminate_backend(" + first + ", 300000)");
      now.addAndGet(TimeUnit.MINUTES.toNanos(2));

      connection.open();

      assertThat(session(connection)).isNotEqualTo(first);
    }
  }

  @Test
  void connectionThatWasIdle_isKept() throws SQLException {
    try (DurableDatabase database = DurableDatabase.create();
        StoreConnection connection = new StoreConnection(database.runtime(), now::get)) {
      int first = session(connection);
      now.addAndGet(TimeUnit.MINUTES.toNanos(2));

      connection.open();

      assertThat(session(connection)).isEqualTo(first);
    }
  }

  private static int session(StoreConnection connection) throws SQLException {
    return connection.inOneRoundTrip(
        c -> {
          try (var statement = c.createStatement();
              var row = statement.executeQuery("SELECT pg_backend_pid()")) {
            row.next();
            return row.getInt(1);
          }
        });
  }
}
