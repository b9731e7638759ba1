package dev.handofffence.store;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.fixture.DurableDatabase;
import dev.handofffence.fixture.InterceptedConnections;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;

class MigrationTimeoutTest {

  @Test
  void socketTimeout_doesNotLimitMigrations_andIsRestored() throws SQLException {
    try (DurableDatabase database = DurableDatabase.create();
        Connection connection = database.owner().getConnection()) {
      connection.setNetworkTimeout(Runnable::run, 60_000);
      List<Integer> timeouts = new ArrayList<>();
      try (var intercepted =
          new InterceptedConnections(new SingleConnectionDataSource(connection, true))) {
        intercepted.before("pg_try_advisory_lock", () -> timeouts.add(timeoutOf(connection)));

        WorkStore.of(intercepted).deploy();
      }

      assertThat(timeouts).containsExactly(0);
      assertThat(timeoutOf(connection)).isEqualTo(60_000);
    }
  }

  private static int timeoutOf(Connection connection) {
    try {
      return connection.getNetworkTimeout();
    } catch (SQLException e) {
      throw new IllegalStateException(e);
    }
  }
}
