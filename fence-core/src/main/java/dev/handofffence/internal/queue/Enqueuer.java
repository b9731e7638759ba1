package dev.handofffence.internal.queue;

import dev.handofffence.EnqueueResult;
import dev.handofffence.OperationResult;
import dev.handofffence.internal.jdbc.AutocommitConnection;
import dev.handofffence.internal.jdbc.CallersSavepoint;
import dev.handofffence.internal.jdbc.CallersTransaction;
import dev.handofffence.internal.jdbc.OwnTransaction;
import dev.handofffence.internal.sql.SqlFailure;
import dev.handofffence.internal.store.StoreIdentity;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import javax.sql.DataSource;
import org.jooq.Configuration;

/** Accepts Work in the caller's transaction or in one of the library's. */
public final class Enqueuer {

  private static final String OPERATION = "Accepting Work";
  private static final String READ_ONLY = "25006";

  /** A larger payload makes its trip long, and others need not wait for that. */
  private static final int MOST_SHARED_BYTES = 16 << 10;

  /** Many times the usual length of a trip. */
  private static final Duration USUAL_PATIENCE = Duration.ofMillis(100);

  private final StoreIdentity store;
  private final DataSource runtime;
  private final RequestEncoder encoder;
  private final boolean wakesHosts;
  private final EnqueueBatcher shared;

  /**
   * Opens nothing.
   *
   * @param runtime connections of the runtime role, for acceptance in a transaction of its own
   * @param wakesHosts whether an idle worker is notified of Work that is due at once
   */
  public Enqueuer(
      StoreIdentity store, DataSource runtime, EnqueueLimits limits, boolean wakesHosts) {
    this(store, runtime, limits, wakesHosts, USUAL_PATIENCE);
  }

  /**
   * Opens nothing.
   *
   * @param runtime connections of the runtime role, for acceptance in a transaction of its own
   * @param wakesHosts whether an idle worker is notified of Work that is due at once
   * @param patience how long a request waits for those of others that are underway
   */
  public Enqueuer(
      StoreIdentity store,
      DataSource runtime,
      EnqueueLimits limits,
      boolean wakesHosts,
      Duration patience) {
    this.store = Objects.requireNonNull(store, "store");
    this.runtime = Objects.requireNonNull(runtime, "runtime");
    this.encoder = new RequestEncoder(limits);
    this.wakesHosts = wakesHosts;
    this.shared = new EnqueueBatcher(this::acceptTogether, this::acceptAlone, patience);
  }

  public OperationResult<Enqueued> enqueue(Configuration transaction, Request request) {
    return enqueueAll(transaction, List.of(request)).get(0);
  }

  public OperationResult<Enqueued> enqueue(Connection transaction, Request request) {
    return enqueueAll(transaction, List.of(request)).get(0);
  }

  public OperationResult<Enqueued> enqueue(Request request) {
    NewWork work = encoder.encode(List.of(request)).get(0);
    return work.payload().length <= MOST_SHARED_BYTES ? shared.accept(work) : acceptAlone(work);
  }

  public List<OperationResult<Enqueued>> enqueueAll(
      Configuration transaction, List<Request> requests) {
    return CallersTransaction.with(transaction, connection -> enqueueAll(connection, requests));
  }

  public List<OperationResult<Enqueued>> enqueueAll(
      Connection transaction, List<Request> requests) {
    List<NewWork> works = encoder.encode(requests);
    CallersTransaction.require(transaction);
    try {
      return inOrder(
          works, enqueue(works, transaction, EnqueueSql.inCallersTransaction(wakes(works))));
    } catch (SQLException e) {
      if (READ_ONLY.equals(e.getSQLState())) {
        throw CallersTransaction.required("the transaction is read-only");
      }
      throw SqlFailure.ofStatement(OPERATION, e);
    }
  }

  public List<OperationResult<Enqueued>> enqueueAll(List<Request> requests) {
    List<NewWork> works = encoder.encode(requests);
    return works.isEmpty()
        ? List.of()
        : inOrder(works, enqueue(works, EnqueueSql.inOwnTransactions(wakes(works))));
  }

  /**
   * Accepts all of them or none, in the caller's transaction.
   *
   * @throws dev.handofffence.FenceException the first refusal; the transaction stays usable
   */
  public List<EnqueueResult> enqueueAllOrNone(Connection transaction, List<Request> requests)
      throws SQLException {
    if (requests.size() == 1) {
      return all(enqueueAll(transaction, requests));
    }
    CallersTransaction.require(transaction);
    return CallersSavepoint.run(transaction, c -> all(enqueueAll(c, requests)));
  }

  /** Accepts all of them or none, in a transaction of the library's. */
  public List<EnqueueResult> enqueueAllOrNone(List<Request> requests) {
    return OwnTransaction.run(
        runtime,
        OPERATION,
        connection -> {
          EnqueueSql.flushCommit(connection);
          return all(enqueueAll(connection, requests));
        });
  }

  private static List<EnqueueResult> all(List<OperationResult<Enqueued>> results) {
    return results.stream().<EnqueueResult>map(OperationResult::orElseThrow).toList();
  }

  private Map<UUID, OperationResult<Enqueued>> acceptTogether(List<NewWork> works) {
    return enqueue(works, EnqueueSql.inSharedTransactions(wakes(works)));
  }

  private OperationResult<Enqueued> acceptAlone(NewWork work) {
    List<NewWork> works = List.of(work);
    return inOrder(works, enqueue(works, EnqueueSql.inOwnTransactions(wakes(works)))).get(0);
  }

  private Map<UUID, OperationResult<Enqueued>> enqueue(List<NewWork> works, EnqueueSql sql) {
    return AutocommitConnection.withAnyIsolation(
        runtime, OPERATION, connection -> enqueue(works, connection, sql));
  }

  private Map<UUID, OperationResult<Enqueued>> enqueue(
      List<NewWork> works, Connection connection, EnqueueSql sql) throws SQLException {
    return new EnqueueCall(store, sql, works).run(connection);
  }

  private boolean wakes(List<NewWork> works) {
    return wakesHosts && works.stream().anyMatch(work -> work.request().delay().isZero());
  }

  private static List<OperationResult<Enqueued>> inOrder(
      List<NewWork> works, Map<UUID, OperationResult<Enqueued>> results) {
    return works.stream().map(work -> Objects.requireNonNull(results.get(work.id()))).toList();
  }
}
