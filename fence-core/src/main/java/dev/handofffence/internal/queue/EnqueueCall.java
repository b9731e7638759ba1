package dev.handofffence.internal.queue;

import dev.handofffence.OperationResult;
import dev.handofffence.Problem;
import dev.handofffence.WorkState;
import dev.handofffence.internal.jdbc.CallersTransaction;
import dev.handofffence.internal.queue.EnqueueSql.Trip;
import dev.handofffence.internal.sql.Row;
import dev.handofffence.internal.sql.Rows;
import dev.handofffence.internal.store.StoreCheck;
import dev.handofffence.internal.store.StoreIdentity;
import dev.handofffence.internal.store.StoreSql;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Accepts one batch. Usually that is one round trip. When some requests were not written, a second
 * trip reads why, and a third one writes those that are the first of their scope or contract.
 */
final class EnqueueCall {

  /**
   * The order in which scopes and idempotency keys are taken: two batches with the same keys cannot
   * deadlock.
   */
  private static final Comparator<NewWork> ORDER =
      Comparator.comparingLong(NewWork::scopeKey)
          .thenComparing(work -> work.request().key())
          .thenComparing(work -> work.contract().name());

  /** A request that is undecided after these has lost a race with retention each time. */
  private static final int MOST_ROUNDS = 3;

  /** Undefined table and undefined schema: all tables of the statements are the store's own. */
  private static final Set<String> NO_SCHEMA = Set.of("42P01", "3F000");

  private final StoreIdentity store;
  private final EnqueueSql sql;
  private final Map<UUID, OperationResult<Enqueued>> results = new HashMap<>();

  private List<NewWork> undecided;

  EnqueueCall(StoreIdentity store, EnqueueSql sql, List<NewWork> works) {
    this.store = store;
    this.sql = sql;
    this.undecided = works.stream().sorted(ORDER).toList();
  }

  /** Returns the result of each request by the id that was made for it. */
  Map<UUID, OperationResult<Enqueued>> run(Connection connection) throws SQLException {
    try {
      Trip accept = sql.accept;
      for (int round = 0; round < MOST_ROUNDS && !undecided.isEmpty(); round++) {
        accept(send(connection, accept).get(0).get(0));
        if (!undecided.isEmpty()) {
          explain(send(connection, sql.explain));
        }
        accept = sql.enqueueFirst;
      }
      refuseAll(Problem.COMMAND_IN_PROGRESS);
    } catch (SQLException e) {
      if (!NO_SCHEMA.contains(String.valueOf(e.getSQLState()))) {
        throw e;
      }
      refuseAll(Problem.SCHEMA_MISSING);
    }
    return results;
  }

  private List<Rows> send(Connection connection, Trip trip) throws SQLException {
    return sql.send(connection, trip, trip.bind(store, undecided));
  }

  private void accept(Row answer) {
    UUID[] accepted = answer.get(EnqueueSql.ACCEPTED);
    if (accepted == null) {
      undecided.forEach(work -> accept(work.id()));
    } else {
      List.of(accepted).forEach(this::accept);
    }
    keepUndecided();
  }

  /** Judges in the order of protocol section 6. */
  private void explain(List<Rows> found) {
    String isolation = found.get(0).get(0).get(EnqueueSql.ISOLATION);
    if (!isolation.equals("read committed")) {
      throw CallersTransaction.required("isolation level " + isolation);
    }
    StoreCheck.problem(StoreSql.store(found.get(1)), store)
        .ifPresentOrElse(this::refuseAll, () -> found.get(2).forEach(this::explain));
    keepUndecided();
  }

  /**
   * A request with two new keys stays undecided: its scope or its contract has no row yet. The own
   * id is found when an earlier trip has committed and its answer was lost.
   */
  private void explain(Row request) {
    UUID id = request.get(RequestTable.WORK_ID.field());
    UUID known = request.get(EnqueueSql.KNOWN_ID);
    if (id.equals(known)) {
      accept(id);
    } else if (isTrue(request.get(EnqueueSql.IS_DISABLED))) {
      refuse(id, Problem.SCOPE_DISABLED);
    } else if (isTrue(request.get(EnqueueSql.IS_REPEATED))) {
      WorkState state = WorkState.valueOf(request.get(EnqueueSql.STATE).toUpperCase(Locale.ROOT));
      results.put(id, OperationResult.success(new Enqueued(known, true, state)));
    } else if (known != null) {
      refuse(id, Problem.IDEMPOTENCY_CONFLICT);
    } else if (isTrue(request.get(EnqueueSql.IS_LATE))) {
      refuse(id, Problem.DEADLINE_PASSED);
    }
  }

  /** Null counts as false: the scope has no row, or the request has no deadline. */
  private static boolean isTrue(@Nullable Boolean value) {
    return Boolean.TRUE.equals(value);
  }

  private void accept(UUID id) {
    results.put(id, OperationResult.success(new Enqueued(id, false, WorkState.READY)));
  }

  private void refuse(UUID id, Problem problem) {
    results.put(id, OperationResult.failure(problem));
  }

  private void refuseAll(Problem problem) {
    undecided.forEach(work -> refuse(work.id(), problem));
  }

  private void keepUndecided() {
    undecided = undecided.stream().filter(work -> !results.containsKey(work.id())).toList();
  }
}
