package dev.handofffence.internal.handoff;

import dev.handofffence.CancellationToken;
import dev.handofffence.internal.sql.SqlFailure;
import dev.handofffence.internal.thread.Threads;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import org.jooq.exception.DataAccessException;
import org.jspecify.annotations.Nullable;

/**
 * Aborts a transaction that the library has begun if it is still open five seconds after its
 * attempt was canceled. {@code HandoffCall} reacts to a cancellation only while it runs, but the
 * commit or rollback comes afterward and can block too, for example if the server stops responding.
 * Thread-safe.
 */
final class TransactionGuard implements AutoCloseable {

  private static final Duration GRACE_PERIOD = Duration.ofSeconds(5);

  private final CountDownLatch ended = new CountDownLatch(1);
  private final CancellationToken.Registration registration;
  private volatile @Nullable BorrowedConnection connection;

  /**
   * Starts guarding.
   *
   * @param isShared whether the jobs of a {@link SharedHandoff} are about to need the transaction's
   *     locks and its connection, so that it gets no grace period
   */
  TransactionGuard(CancellationToken token, boolean isShared) {
    Runnable end = isShared ? this::terminateUnlessEnded : this::abortUnlessEnded;
    registration = token.onCancel(() -> Threads.QUERY_CANCELER.execute(end));
  }

  /** Remembers the transaction's connection, and returns the argument. */
  BorrowedConnection watch(BorrowedConnection transaction) {
    connection = transaction;
    return transaction;
  }

  /**
   * Returns what to throw for a failed transaction. If it failed before it had a connection,
   * because the pool was exhausted, the exception says so.
   */
  RuntimeException translate(RuntimeException failure) {
    if (connection != null && connection.isConnected()) {
      return failure;
    }
    return SqlFailure.ofBorrowing(failure)
        .<RuntimeException>map(
            timeout -> new DataAccessException("The handoff got no connection", timeout))
        .orElse(failure);
  }

  private void abortUnlessEnded() {
    if (!Threads.await(ended, GRACE_PERIOD) && connection != null) {
      connection.discard();
    }
  }

  private void terminateUnlessEnded() {
    if (ended.getCount() > 0 && connection != null && connection.isConnected()) {
      connection.handle().terminate();
    }
  }

  @Override
  public void close() {
    ended.countDown();
    registration.close();
  }
}
