package dev.handofffence.cli;

import com.zaxxer.hikari.HikariDataSource;
import com.zaxxer.hikari.pool.HikariPool;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLTransientConnectionException;
import java.time.Duration;

/**
 * The connections of one command. The library borrows a connection for each query, and a new
 * session would have to log in, fill its caches and plan every statement again.
 */
final class CommandPool extends HikariDataSource {

  private static final int SIZE = 4;

  /** How long to wait for the pool before asking whether the server still accepts logins. */
  private static final long PATIENCE_MILLIS = 1_000;

  private final DirectDataSource source;
  private volatile boolean hasLoggedIn;

  CommandPool(DirectDataSource source) {
    this.source = source;
    setDataSource(source);
    setMaximumPoolSize(SIZE);
    setMinimumIdle(1);
    setIdleTimeout(0);
    setMaxLifetime(0);
    // The pool replaces the source's login timeout with this one.
    setConnectionTimeout(Duration.ofSeconds(source.getLoginTimeout()).toMillis());
  }

  /** The first login bypasses the pool, which would report a refusal only after a pause. */
  @Override
  public Connection getConnection() throws SQLException {
    if (hasLoggedIn) {
      return borrow();
    }
    Connection first = source.getConnection();
    hasLoggedIn = true;
    return first;
  }

  /** The pool would keep trying for the whole timeout, although the server refuses at once. */
  private Connection borrow() throws SQLException {
    if (getHikariPoolMXBean() instanceof HikariPool pool) {
      try {
        return pool.getConnection(PATIENCE_MILLIS);
      } catch (SQLTransientConnectionException e) {
        if (pool.getActiveConnections() < SIZE) {
          source.getConnection().close();
        }
      }
    }
    return super.getConnection();
  }
}
