package dev.handofffence.internal.handoff;

import static java.util.concurrent.TimeUnit.NANOSECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import dev.handofffence.HandoffCleanupException;
import dev.handofffence.internal.sql.SqlSession;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.concurrent.CancellationException;
import org.jspecify.annotations.Nullable;

/**
 * Restores the caller's transaction to a known state or throws {@link HandoffCleanupException}.
 *
 * <p>All statements share a five-second timeout, after which the driver closes the connection.
 * Cancellation and interrupts are ignored.
 */
final class Cleanup {

  private static final long TIMEOUT_NANOS = SECONDS.toNanos(5);

  private final SqlSession session;
  private final TransactionOwner owner;
  private long startedAt;
  private boolean started;

  Cleanup(SqlSession session, TransactionOwner owner) {
    this.owner = owner;
    this.session = session;
  }

  @FunctionalInterface
  interface Step {
    void send(SqlSession session) throws SQLException;
  }

  @FunctionalInterface
  interface Query<T> {
    T send(SqlSession session) throws SQLException;
  }

  /** Executes statements within the remaining timeout. */
  <T> T send(Query<T> statements) throws SQLException {
    Connection connection = session.connection();
    int originalTimeout = connection.getNetworkTimeout();
    connection.setNetworkTimeout(Runnable::run, remainingMillis());
    try {
      return Uninterrupted.send(() -> statements.send(session));
    } finally {
      if (!connection.isClosed()) {
        connection.setNetworkTimeout(Runnable::run, originalTimeout);
      }
    }
  }

  private int remainingMillis() {
    long now = System.nanoTime();
    if (!started) {
      started = true;
      startedAt = now;
    }
    long remainingNanos = TIMEOUT_NANOS - (now - startedAt);
    return Math.max(
        1, Math.toIntExact(NANOSECONDS.toMillis(remainingNanos))); // 0 disables the timeout
  }

  <T> T query(Query<T> statements) {
    try {
      return send(statements);
    } catch (SQLException | RuntimeException e) {
      throw FenceErrors.notRestored(e);
    }
  }

  /**
   * Rolls back to a savepoint. Does nothing if the whole transaction is about to be rolled back.
   */
  void run(Step statements) {
    if (!owner.needsSavepoints()) {
      return;
    }
    query(
        c -> {
          statements.send(c);
          return true;
        });
  }

  /** Cleans up and returns the failure. A cleanup error is added to it as suppressed. */
  <E extends Throwable> E afterFailure(E failure, Step statements) {
    try {
      run(statements);
    } catch (HandoffCleanupException e) {
      failure.addSuppressed(e);
    }
    return failure;
  }

  /** Cleans up and returns the reason. A cleanup error is thrown with the reason suppressed. */
  <E extends RuntimeException> E beforeThrowing(E reason, Step statements) {
    try {
      run(statements);
      return reason;
    } catch (HandoffCleanupException e) {
      e.addSuppressed(reason);
      throw e;
    }
  }

  /** Rolls back a canceled call and returns the exception to throw. */
  CancellationException canceled(@Nullable Throwable suppressed, Step rollback) {
    return beforeThrowing(FenceErrors.canceled(suppressed), rollback);
  }
}
