package dev.handofffence.internal.handoff;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.fixture.DurableDatabase;
import dev.handofffence.fixture.Pool;
import java.sql.Connection;
import java.sql.SQLException;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests that the fence's short timeout does not stay on a pooled connection. */
class NetworkTimeoutTest {

  @ParameterizedTest
  @EnumSource
  void connectionThatThePoolTakesBack_getsItsTimeoutBack(Pool.Kind kind) throws SQLException {
    try (DurableDatabase database = DurableDatabase.create();
        Pool pool = Pool.open(kind, database, 1)) {
      Connection connection = pool.source().getConnection();
      int original = connection.getNetworkTimeout();

      int shortened = new NetworkTimeout().execute(connection, NetworkTimeoutTest::readAndRelease);

      assertThat(shortened).isEqualTo(5_000);
      try (Connection next = pool.source().getConnection()) {
        assertThat(next.getNetworkTimeout()).isEqualTo(original);
      }
    }
  }

  /** Releases the connection, as a JTA timeout does. */
  private static int readAndRelease(Connection connection) throws SQLException {
    try (connection) {
      return connection.getNetworkTimeout();
    }
  }
}
