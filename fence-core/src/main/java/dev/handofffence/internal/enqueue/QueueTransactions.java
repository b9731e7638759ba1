package dev.handofffence.internal.enqueue;

import dev.handofffence.internal.jdbc.AutocommitConnection;
import dev.handofffence.internal.jdbc.CallersTransaction;
import dev.handofffence.internal.jdbc.LockTimeouts;
import dev.handofffence.internal.jdbc.SqlFunction;
import dev.handofffence.internal.sql.SqlFailure;
import dev.handofffence.internal.store.ScopeKey;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Objects;
import org.jooq.Configuration;
import org.jooq.DSLContext;
import org.jspecify.annotations.Nullable;

/**
 * Runs the operations of a queue in the caller's transaction or in a new one.
 *
 * @param jooq the jOOQ transaction that was passed to {@code WorkQueue.in}, or null
 * @param jdbc the JDBC transaction that was passed to {@code WorkQueue.in}, or null
 */
public record QueueTransactions(
    QueueContext context, @Nullable Configuration jooq, @Nullable Connection jdbc) {

  private static final String READ_ONLY_SQLSTATE = "25006";

  public QueueTransactions in(Configuration transaction) {
    return new QueueTransactions(context, Objects.requireNonNull(transaction, "transaction"), null);
  }

  /**
   * Checks the context at once, so that even a read cannot leave the transaction: the application's
   * outer context has the same type as a callback's, and is easy to pass by mistake.
   */
  public QueueTransactions in(DSLContext transaction) {
    QueueTransactions view = in(CallersTransaction.of(transaction));
    return view.join("Joining a transaction", connection -> view);
  }

  public QueueTransactions in(Connection transaction) {
    return new QueueTransactions(context, null, Objects.requireNonNull(transaction, "transaction"));
  }

  /**
   * Returns whether a transaction was passed to {@code WorkQueue.in} or is active on this thread.
   */
  public boolean isActive() {
    return isExplicit() || context.transactions().current().isPresent();
  }

  private boolean isExplicit() {
    return jooq != null || jdbc != null;
  }

  /** Runs a query in the caller's transaction, or in autocommit mode if there is none. */
  public <T> T read(String operation, SqlFunction<T> query) {
    return isActive()
        ? onCallersConnection(operation, query)
        : AutocommitConnection.withAnyIsolation(context.database(), operation, query);
  }

  /**
   * Changes rows of one scope atomically, in the caller's transaction or else in a new one. First
   * acquires the shared advisory locks that keep the epoch from being rotated and the scope from
   * being disabled, and checks the store's schema version, ID and epoch.
   *
   * @param change must lock the rows that it depends on, and may be called again after a deadlock
   */
  public <T> T write(String operation, String scope, SqlFunction<T> change) {
    ScopeWrite<T> write = new ScopeWrite<>(context.store(), ScopeKey.of(scope), change);
    return LockTimeouts.translate(() ->
        isActive()
            ? join(operation, write::inSavepoint)
            : AutocommitConnection.withAnyIsolation(
                context.database(), operation, write::inNewTransaction));
  }

  /**
   * Runs statements in the caller's transaction. Throws {@code TRANSACTION_REQUIRED} if the
   * transaction is read-only, has completed or was never started, because the writes could not be
   * committed with it.
   */
  public <T> T join(String operation, SqlFunction<T> statements) {
    return onCallersConnection(
        operation,
        connection -> {
          requireOpenTransaction(connection);
          return statements.apply(connection);
        });
  }

  private void requireOpenTransaction(Connection connection) throws SQLException {
    CallersTransaction.require(connection);
    if (jooq != null && !CallersTransaction.isPinned(jooq, connection)) {
      throw CallersTransaction.unusable(
          "The Configuration or DSLContext is not bound to a transaction. Pass the one that"
              + " transaction(tx -> ...) provides, not the outer one.");
    }
    if (isExplicit() && context.transactions().isOutsideTransaction(connection)) {
      throw CallersTransaction.unusable(
          "The connection's transaction has completed or was never started, so the write"
              + " would be lost. Start a new transaction.");
    }
  }

  private <T> T onCallersConnection(String operation, SqlFunction<T> statements) {
    try {
      return jdbc != null
          ? statements.apply(jdbc)
          : CallersTransaction.use(
              jooq != null ? jooq : context.transactions().current().orElseThrow(), statements);
    } catch (SQLException e) {
      throw READ_ONLY_SQLSTATE.equals(e.getSQLState())
          ? CallersTransaction.unusable("the transaction is read-only")
          : SqlFailure.ofStatement(operation, e);
    }
  }
}
