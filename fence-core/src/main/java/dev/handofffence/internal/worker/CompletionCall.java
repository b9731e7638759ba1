package dev.handofffence.internal.worker;

import static dev.handofffence.generated.Tables.CONTRACT;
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
 * Runs one completion callback in the transaction that deletes its event. Must run on the thread
 * that created this object.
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

  CompletionCall(WorkerContext context, CompletionEvent event) {
    Row row = event.row();
    this.config = context.config();
    this.event = event;
    this.reporter =
        new CallReporter(
            context,
            new CallReporter.Call(
                ErrorSource.CALLBACK,
                event.backlog().contract(),
                row.get(SCOPE.SCOPE_ID),
                row.get(CompletionSql.EVENT_WORK),
                row.get(CompletionSql.CALLS),
                Headers.of(row.get(WORK.HEADERS))));
  }

  Backlog backlog() {
    return event.backlog();
  }

  long elapsedNanos() {
    return System.nanoTime() - startedAt;
  }

  /** Takes responsibility for the call's slot. Succeeds for only one caller. */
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
      Thread.interrupted(); // the library owns this thread, and a pool rejects interrupted callers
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
        invoke(
            tx,
            Objects.requireNonNull(
                config.contracts().find(backlog().contract(), event.row().get(CONTRACT.VERSION))));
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
    Work<P, R> work = WorkReader.read(registration.definition(), event.row());
    if (work.state().isTerminal()) { // otherwise an operator has retried the job
      Objects.requireNonNull(registration.completionHandler()).onCompletion(tx.dsl(), work);
    }
  }

  /** Committing an aborted transaction rolls it back without an error. */
  private static void requireCommittable(Connection transaction) throws SQLException {
    if (transaction.unwrap(BaseConnection.class).getTransactionState() != TransactionState.OPEN) {
      CompletionSql.probe(transaction);
      throw new IllegalStateException(
          "A completion callback must not commit or roll back its transaction");
    }
  }

  private synchronized void setConnection(@Nullable Connection value) {
    connection = value;
  }

  /**
   * Fails the call from another thread. Frees its locks and connection even if it ignores the
   * interrupt.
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
