package dev.handofffence.internal.queue;

import dev.handofffence.EnqueueResult;
import dev.handofffence.Work;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkQueue;
import dev.handofffence.WorkRequest;
import dev.handofffence.internal.jdbc.AutocommitConnection;
import dev.handofffence.internal.jdbc.CallersTransaction;
import dev.handofffence.internal.jdbc.SqlFunction;
import dev.handofffence.internal.sql.Row;
import dev.handofffence.internal.sql.SqlFailure;
import dev.handofffence.internal.store.Identifiers;
import dev.handofffence.internal.store.LookupSql;
import dev.handofffence.internal.store.ScopeKey;
import dev.handofffence.internal.store.WorkReader;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.jooq.Configuration;
import org.jspecify.annotations.Nullable;

/** An immutable view of a queue, bound to a scope and optionally to a transaction. */
public final class StoreQueue implements WorkQueue {

  private static final String FIND_OPERATION = "Finding a job";

  private final QueueContext context;
  private final String scope;
  private final @Nullable TransactionAccess transaction;

  /** Provides the connection of the caller's transaction for the duration of an action. */
  private interface TransactionAccess {
    <T> T with(SqlFunction<T> action) throws SQLException;
  }

  StoreQueue(QueueContext context, String scope) {
    this(context, scope, null);
  }

  private StoreQueue(QueueContext context, String scope, @Nullable TransactionAccess transaction) {
    this.context = context;
    this.scope = scope;
    this.transaction = transaction;
  }

  @Override
  public WorkQueue unwrap() {
    return this;
  }

  public QueueContext context() {
    return context;
  }

  @Override
  public WorkQueue in(Configuration tx) {
    return new StoreQueue(context, scope, of(tx));
  }

  @Override
  public WorkQueue in(Connection tx) {
    return new StoreQueue(
        context,
        scope,
        new TransactionAccess() {
          @Override
          public <T> T with(SqlFunction<T> action) throws SQLException {
            return action.apply(tx);
          }
        });
  }

  private static TransactionAccess of(Configuration tx) {
    return new TransactionAccess() {
      @Override
      public <T> T with(SqlFunction<T> action) throws SQLException {
        return CallersTransaction.use(tx, action);
      }
    };
  }

  @Override
  public WorkQueue scope(String name) {
    return new StoreQueue(context, Identifiers.check("scope", name), transaction);
  }

  /** Returns the explicitly bound transaction, or else the current thread's transaction. */
  private Optional<TransactionAccess> current() {
    return transaction != null
        ? Optional.of(transaction)
        : context.transactions().current().map(StoreQueue::of);
  }

  @Override
  public EnqueueResult enqueue(WorkRequest<?, ?> request) {
    return enqueueAll(List.of(request)).get(0);
  }

  @Override
  public List<EnqueueResult> enqueueAll(List<? extends WorkRequest<?, ?>> requests) {
    TransactionAccess tx =
        current()
            .orElseThrow(
                () ->
                    CallersTransaction.required(
                        "enqueue() requires a transaction. Pass one to in(), or action enqueueAndCommit()."));
    List<WorkRequest<?, ?>> intercepted = intercept(requests);
    try {
      return notifyListeners(
          intercepted,
          tx.with(connection -> context.enqueuer().enqueue(connection, scope, intercepted)));
    } catch (SQLException e) {
      throw SqlFailure.ofStatement(Enqueuer.OPERATION, e);
    }
  }

  @Override
  public EnqueueResult enqueueAndCommit(WorkRequest<?, ?> request) {
    return enqueueAllAndCommit(List.of(request)).get(0);
  }

  @Override
  public List<EnqueueResult> enqueueAllAndCommit(List<? extends WorkRequest<?, ?>> requests) {
    requireNoTransaction();
    List<WorkRequest<?, ?>> intercepted = intercept(requests);
    return notifyListeners(intercepted, context.enqueuer().enqueueAndCommit(scope, intercepted));
  }

  private List<EnqueueResult> notifyListeners(
      List<WorkRequest<?, ?>> requests, List<EnqueueResult> results) {
    for (int i = 0; i < results.size(); i++) {
      EnqueueResult work = results.get(i);
      if (!work.isDuplicate()) {
        context.listener().notifyEnqueued(scope, requests.get(i), work.workId(), work.state());
      }
    }
    return results;
  }

  private void requireNoTransaction() {
    if (current().isPresent()) {
      throw CallersTransaction.required(
          "enqueueAndCommit() cannot be called inside a transaction. Use enqueue() to join it.");
    }
  }

  private List<WorkRequest<?, ?>> intercept(List<? extends WorkRequest<?, ?>> requests) {
    return requests.stream().<WorkRequest<?, ?>>map(context.listener()::beforeEnqueue).toList();
  }

  @Override
  public <P, R> Optional<Work<P, R>> find(WorkContract<P, R> contract, String key) {
    return row(contract, key).map(row -> WorkReader.read(contract, row));
  }

  private Optional<Row> row(WorkContract<?, ?> contract, String key) {
    long scopeKey = ScopeKey.of(scope);
    SqlFunction<Optional<Row>> lookup =
        connection -> LookupSql.find(connection, scopeKey, key, contract.name());
    Optional<TransactionAccess> tx = current();
    if (tx.isEmpty()) {
      return AutocommitConnection.withAnyIsolation(context.database(), FIND_OPERATION, lookup);
    }
    try {
      return tx.get().with(lookup);
    } catch (SQLException e) {
      throw SqlFailure.ofStatement(FIND_OPERATION, e);
    }
  }

  @Override
  public <P, R> Optional<Work<P, R>> cancel(WorkContract<P, R> contract, String key) {
    Optional<Work<P, R>> found = find(contract, key);
    if (found.isEmpty() || found.get().state().isTerminal()) {
      return found;
    }
    UUID id = found.get().id();
    Optional<TransactionAccess> tx = current();
    if (tx.isEmpty()) {
      context.cancellation().cancel(scope, id);
    } else {
      try {
        tx.get().with(connection -> context.cancellation().cancel(connection, scope, id));
      } catch (SQLException e) {
        throw SqlFailure.ofStatement("Canceling a job", e);
      }
    }
    return find(contract, key);
  }
}
