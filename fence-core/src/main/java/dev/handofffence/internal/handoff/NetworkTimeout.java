package dev.handofffence.internal.handoff;

import dev.handofffence.internal.jdbc.SqlFunction;
import dev.handofffence.internal.sql.ConnectionHandle;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Limits the round trips that a cancellation token does not interrupt, such as the rollback of a
 * canceled handoff or the verification of a commit. All round trips of one instance share five
 * seconds, which start with the first of them. If the timeout expires, the driver closes the
 * connection. Not thread-safe.
 */
final class NetworkTimeout {

  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  /** The {@link System#nanoTime} at which the timeout expires, or null before the first use. */
  private @Nullable Long expiresAt;

  /** Executes statements within the remaining time. */
  <T> T execute(Connection connection, SqlFunction<T> statements) throws SQLException {
    int originalTimeout = connection.getNetworkTimeout();
    // Set the timeout on the driver's connection. If a JTA timeout closes the pool's wrapper
    // meanwhile, we could not restore the value through it, and the next borrower would get ours.
    Connection driver = ConnectionHandle.driverOf(connection);
    driver.setNetworkTimeout(Runnable::run, remainingMillis());
    try {
      return ignoringInterrupt(connection, statements);
    } finally {
      if (!driver.isClosed()) {
        driver.setNetworkTimeout(Runnable::run, originalTimeout);
      }
    }
  }

  /** Returns the remaining time. The minimum is 1, because 0 means "no timeout" in JDBC. */
  private int remainingMillis() {
    long now = System.nanoTime();
    if (expiresAt == null) {
      expiresAt = now + TIMEOUT.toNanos();
    }
    return Math.max(1, Math.toIntExact(TimeUnit.NANOSECONDS.toMillis(expiresAt - now)));
  }

  /**
   * Clears the thread's interrupt flag, executes statements and restores the flag. On an
   * interrupted virtual thread, any I/O would close the socket and lose the open transaction. This
   * method sets no timeout.
   */
  static <T> T ignoringInterrupt(Connection connection, SqlFunction<T> statements)
      throws SQLException {
    boolean interrupted = Thread.interrupted();
    try {
      return statements.apply(connection);
    } finally {
      if (interrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }
}
