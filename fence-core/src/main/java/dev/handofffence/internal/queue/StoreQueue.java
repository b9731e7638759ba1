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

/** The queue of a store, as seen from a scope and, if there is one, from a transaction. */
public final class StoreQueue implements WorkQueue {

  private static final String LOOKING = "Looking for Work";

  private final QueueContext context;
  private final String scope;
  private final @Nullable CallersConnection transaction;

  /** Gives the connection of the caller's transaction to one use at a time. */
  private interface CallersConnection {
    <T> T with(SqlFunction<T> use) throws SQLException;
  }

  StoreQueue(QueueContext context, String scope) {
    this(context, Identifiers.check("scope id", scope), null);
  }

  private StoreQueue(QueueContext context, String scope, @Nullable CallersConnection transaction) {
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
  public WorkQueue in(Configuration callers) {
    return new StoreQueue(context, scope, of(callers));
  }

  @Override
  public WorkQueue in(Connection callers) {
    return new StoreQueue(
        context,
        scope,
        new CallersConnection() {
          @Override
          public <T> T with(SqlFunction<T> use) throws SQLException {
            return use.apply(callers);
          }
        });
  }

  private static CallersConnection of(Configuration callers) {
    return new CallersConnection() {
      @Override
      public <T> T with(SqlFunction<T> use) throws SQLException {
        return CallersTransaction.use(callers, use);
      }
    };
  }

  @Override
  public WorkQueue scope(String name) {
    return new StoreQueue(context, Identifiers.check("scope id", name), transaction);
  }

  /** Returns the transaction that was given, or else the one that the framework has open. */
  private Optional<CallersConnection> current() {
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
    CallersConnection callers =
        current()
            .orElseThrow(
                () ->
                    CallersTransaction.required(
                        "there is no transaction; enqueueAndCommit begins one of its own"));
    List<Request> encoded = encoded(requests);
    try {
      return told(
          encoded,
          callers.with(connection -> context.acceptance().enqueueAllOrNone(connection, encoded)));
    } catch (SQLException e) {
      throw SqlFailure.ofStatement("Accepting Work", e);
    }
  }

  @Override
  public EnqueueResult enqueueAndCommit(WorkRequest<?, ?> request) {
    requireNoTransaction();
    List<Request> encoded = encoded(List.of(request));
    return told(encoded, List.of(context.acceptance().enqueue(encoded.get(0)).orElseThrow()))
        .get(0);
  }

  @Override
  public List<EnqueueResult> enqueueAllAndCommit(List<? extends WorkRequest<?, ?>> requests) {
    requireNoTransaction();
    List<Request> encoded = encoded(requests);
    return told(encoded, context.acceptance().enqueueAllOrNone(encoded));
  }

  private List<EnqueueResult> told(List<Request> requests, List<EnqueueResult> accepted) {
    for (int i = 0; i < accepted.size(); i++) {
      EnqueueResult work = accepted.get(i);
      if (!work.isDuplicate()) {
        context.listener().accepted(scope, requests.get(i).work(), work.workId(), work.state());
      }
    }
    return accepted;
  }

  private void requireNoTransaction() {
    if (current().isPresent()) {
      throw CallersTransaction.required(
          "enqueueAndCommit inside a transaction, whose rollback would leave the Work behind");
    }
  }

  private List<Request> encoded(List<? extends WorkRequest<?, ?>> requests) {
    return requests.stream()
        .map(request -> new Request(scope, context.listener().beforeEnqueue(request)))
        .toList();
  }

  @Override
  public <P, R> Optional<Work<P, R>> find(WorkContract<P, R> contract, String key) {
    return row(contract, key).map(row -> WorkReader.read(contract, row));
  }

  private Optional<Row> row(WorkContract<?, ?> contract, String key) {
    long scopeKey = ScopeKey.of(scope);
    SqlFunction<Optional<Row>> look =
        connection -> LookupSql.find(connection, scopeKey, key, contract.name());
    Optional<CallersConnection> callers = current();
    if (callers.isEmpty()) {
      return AutocommitConnection.withAnyIsolation(context.database(), LOOKING, look);
    }
    try {
      return callers.get().with(look);
    } catch (SQLException e) {
      throw SqlFailure.ofStatement(LOOKING, e);
    }
  }

  @Override
  public <P, R> Optional<Work<P, R>> cancel(WorkContract<P, R> contract, String key) {
    Optional<Work<P, R>> found = find(contract, key);
    if (found.isEmpty() || found.get().state().isTerminal()) {
      return found;
    }
    UUID id = found.get().id();
    Optional<CallersConnection> callers = current();
    if (callers.isEmpty()) {
      context.cancellation().cancel(scope, id);
    } else {
      try {
        callers.get().with(connection -> context.cancellation().cancel(connection, scope, id));
      } catch (SQLException e) {
        throw SqlFailure.ofStatement("Cancelling Work", e);
      }
    }
    return find(contract, key);
  }
}
