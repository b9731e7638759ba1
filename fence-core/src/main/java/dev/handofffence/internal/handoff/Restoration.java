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
 * Restores the caller's transaction to a known state, or throws {@link HandoffCleanupException}.
 *
 * <p>All its statements together have five seconds from the first one on, which neither the token
 * nor an interrupt cuts short. After that the driver gives the connection up.
 */
final class Restoration {

  private static final long BUDGET_NANOS = SECONDS.toNanos(5);

  private final SqlSession session;
  private long startedAt;
  private boolean started;

  Restoration(SqlSession session) {
    this.session = session;
  }

  /** A restoration without an answer. */
  @FunctionalInterface
  interface Step {
    void send(SqlSession session) throws SQLException;
  }

  /** A restoration that also finds something out. */
  @FunctionalInterface
  interface Question<T> {
    T send(SqlSession session) throws SQLException;
  }

  /** Sends statements within the budget. */
  <T> T send(Question<T> statements) throws SQLException {
    Connection connection = session.connection();
    int callers = connection.getNetworkTimeout();
    connection.setNetworkTimeout(Runnable::run, millisLeft());
    try {
      return Uninterrupted.send(() -> statements.send(session));
    } finally {
      if (!connection.isClosed()) {
        connection.setNetworkTimeout(Runnable::run, callers);
      }
    }
  }

  private int millisLeft() {
    long now = System.nanoTime();
    if (!started) {
      started = true;
      startedAt = now;
    }
    long left = BUDGET_NANOS - (now - startedAt);
    return Math.max(1, Math.toIntExact(NANOSECONDS.toMillis(left))); // 0 would be no limit
  }

  <T> T ask(Question<T> statements) {
    try {
      return send(statements);
    } catch (SQLException | RuntimeException e) {
      throw FenceErrors.notRestored(e);
    }
  }

  void run(Step statements) {
    ask(
        c -> {
          statements.send(c);
          return true;
        });
  }

  /** Restores after a failure, which survives: a failure of the restoration is suppressed on it. */
  <E extends Throwable> E after(E failure, Step statements) {
    try {
      run(statements);
    } catch (HandoffCleanupException e) {
      failure.addSuppressed(e);
    }
    return failure;
  }

  /**
   * Restores for a reason that is told only when that succeeds.
   *
   * @return the reason
   */
  <E extends RuntimeException> E first(E reason, Step statements) {
    try {
      run(statements);
      return reason;
    } catch (HandoffCleanupException e) {
      e.addSuppressed(reason);
      throw e;
    }
  }

  /**
   * Withdraws for the token's sake.
   *
   * @param seen what the cancellation was seen with
   * @return what the caller is told
   */
  CancellationException cancelled(@Nullable Throwable seen, Step withdrawal) {
    return first(FenceErrors.cancelled(seen), withdrawal);
  }
}
