package dev.handofffence.internal.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import dev.handofffence.FenceException;
import dev.handofffence.fixture.DurableDatabase;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Objects;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;

/**
 * Tests that a failed call either restores the settings of its pooled connection or closes the
 * connection.
 */
class AutocommitConnectionTest {

  @AutoClose private final DurableDatabase database = DurableDatabase.create();

  /** Some pools do not reset autocommit for the next borrower. */
  @Test
  void failedCall_restoresAutocommitSetting() throws SQLException {
    try (Connection connection = database.runtime().getConnection()) {
      connection.setAutoCommit(false);

      assertThatThrownBy(() -> fail(connection, new SQLException("locked", "55P03")))
          .hasMessageContaining("55P03");

      assertThat(connection.getAutoCommit()).isFalse();
    }
  }

  /**
   * An {@link Error} can leave unread responses on the connection, so the connection must not be
   * reused.
   */
  @Test
  void error_closesConnection() throws SQLException {
    try (Connection connection = database.runtime().getConnection()) {
      assertThatThrownBy(() -> fail(connection, new OutOfMemoryError("no heap")))
          .isInstanceOf(OutOfMemoryError.class);

      assertThat(connection.isClosed()).isTrue();
    }
  }

  @Test
  void exhaustedPool_isReported() throws SQLException {
    try (HikariDataSource pool = new HikariDataSource()) {
      pool.setJdbcUrl(database.jdbcUrl());
      pool.setUsername(DurableDatabase.RUNTIME);
      pool.setPassword(DurableDatabase.PASSWORD);
      pool.setMaximumPoolSize(1);
      pool.setConnectionTimeout(250);
      // The short timeout also applies to opening the first connection, so retry until it is open.
      try (Connection borrowed =
          await()
              .atMost(Duration.ofMinutes(5))
              .ignoreExceptions()
              .until(pool::getConnection, Objects::nonNull)) {
        assertThat(borrowed.isClosed()).isFalse();
        assertThatThrownBy(() -> AutocommitConnection.with(pool, "Testing", c -> true))
            .isInstanceOf(FenceException.class)
            .hasMessageContaining("timed out waiting for a connection");
      }
    }
  }

  private static void fail(Connection connection, Throwable failure) {
    AutocommitConnection.with(
        new SingleConnectionDataSource(connection, true),
        "Testing",
        c -> {
          if (failure instanceof Error error) {
            throw error;
          }
          throw (SQLException) failure;
        });
  }
}
