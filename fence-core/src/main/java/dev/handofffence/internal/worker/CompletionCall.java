package dev.handofffence.internal.worker;

import static dev.handofffence.generated.Tables.SCOPE;
import static dev.handofffence.generated.Tables.WORK;

import dev.handofffence.Work;
import dev.handofffence.internal.jdbc.CallersTransaction;
import dev.handofffence.internal.jdbc.StoreConnection;
import dev.handofffence.internal.sql.Headers;
import dev.handofffence.internal.sql.Row;
import dev.handofffence.internal.store.WorkReader;
import dev.handofffence.internal.worker.CompletionEvent.Backlog;
import dev.handofffence.operator.ErrorSource;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jooq.Configuration;
import org.jspecify.annotations.Nullable;
import org.postgresql.core.BaseConnection;
import org.postgresql.core.TransactionState;

/**
 * Runs one completion callback in the transaction that deletes its event. {@link #run} must be
 * called on the thread that created this object.
 */
final class CompletionCall {

  private final WorkerConfig config;
  private final CompletionEvent event;
  private final CallReporter reporter;
  private final Thread thread = Thread.currentThread();
  private final long startedAt = System.nanoTime();
  private final AtomicBoolean hasEnded = new AtomicBoolean();

  /** The callback's connection; null outside its transaction. Guarded by this. */
  private @Nullable Connection connection;

  /** The callback's exception, before the transaction manager wraps it. */
  private @Nullable Throwable thrown;

  CompletionCall(WorkerConfig config, CompletionEvent event) {
    Row row = event.row();
    this.config = config;
    this.event = event;
    JobEvent call =
        JobEvent.of(
            event.backlog().contract(),
            row.get(SCOPE.SCOPE_ID),
            row.get(CompletionSql.EVENT_WORK),
            row.get(CompletionSql.CALLS),
            Headers.of(row.get(WORK.HEADERS)));
    this.reporter = new CallReporter(config, ErrorSource.CALLBACK, call);
  }

  Backlog backlog() {
    return event.backlog();
  }

  long elapsedNanos() {
    return System.nanoTime() - startedAt;
  }

  /**
   * Records that the callback has returned or is being aborted. Returns true only the first time.
   * The thread that receives true must free the callback's slot.
   */
  boolean end() {
    return hasEnded.compareAndSet(false, true);
  }

  boolean hasEnded() {
    return hasEnded.get();
  }

  void run() {
    reporter.withMdc(this::runTransaction);
  }

  private void runTransaction() {
    try {
      config.queue().transactions().inNewTransaction(this::deliver);
    } catch (Throwable e) {
      // Storing the error needs a connection, and pools reject interrupted threads.
      Thread.interrupted();
      if (!hasEnded()) {
        reporter.failed(Objects.requireNonNullElse(thrown, e));
      }
    }
  }

  private boolean deliver(Configuration tx) throws Exception {
    Connection transaction = CallersTransaction.use(tx, acquired -> acquired);
    try {
      setConnection(transaction);
      if (!hasEnded()
          && CompletionSql.delete(transaction, config.store(), event.row())
          && event.row().get(CompletionSql.IS_LATEST)) {
        invoke(tx, config.registrations().get(backlog().contract()));
        config.queue().transactions().flush(tx);
        requireCommittable(transaction);
      }
      return true;
    } catch (Exception e) {
      thrown = e;
      throw e;
    } finally {
      setConnection(null);
    }
  }

  private <P, R> void invoke(Configuration tx, Registration<P, R> registration) throws Exception {
    Work<P, R> work = WorkReader.read(registration.contract(), event.row());
    if (work.state().isTerminal()) { // otherwise an operator has retried the job
      Objects.requireNonNull(registration.completionHandler()).onCompletion(tx.dsl(), work);
    }
  }

  /**
   * Throws if the callback has ended its transaction or swallowed an SQL error. The commit would
   * not reveal this, because committing an aborted transaction silently rolls it back.
   */
  private static void requireCommittable(Connection transaction) throws SQLException {
    if (transaction.unwrap(BaseConnection.class).getTransactionState() != TransactionState.OPEN) {
      CompletionSql.requireNotAborted(transaction);
      throw new IllegalStateException(
          "A completion callback must not commit or roll back its transaction");
    }
  }

  private synchronized void setConnection(@Nullable Connection value) {
    connection = value;
  }

  /**
   * Aborts the callback from another thread and reports a timeout. Interrupts the callback's thread
   * and also terminates its connection, so that its database locks are released even if the
   * callback ignores the interrupt.
   */
  void abort() {
    Throwable timeout = CallReporter.timeout(thread, Duration.ofNanos(elapsedNanos()));
    synchronized (this) {
      if (connection != null) {
        StoreConnection.terminate(connection);
        thread.interrupt();
      }
    }
    reporter.failed(timeout);
  }
}
