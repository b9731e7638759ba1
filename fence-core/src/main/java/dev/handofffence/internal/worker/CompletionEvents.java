package dev.handofffence.internal.worker;

import static dev.handofffence.generated.Tables.DUE_COMPLETION_EVENT;

import dev.handofffence.internal.sql.Binds;
import dev.handofffence.internal.sql.Results;
import dev.handofffence.internal.sql.RoundTrip;
import dev.handofffence.internal.sql.Row;
import dev.handofffence.internal.store.StoreCheck;
import dev.handofffence.internal.store.StoreIdentity;
import dev.handofffence.internal.store.StoreSql;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;

/** Reads, claims and postpones completion events. Thread-safe. */
final class CompletionEvents {

  private final StoreIdentity store;
  private final String[] contracts;

  /** Handles the events of the given contracts, each formatted as {@code name/version}. */
  CompletionEvents(StoreIdentity store, List<String> contracts) {
    this.store = store;
    this.contracts = contracts.toArray(String[]::new);
  }

  /** Finds due events. Requires the dispatcher role. */
  List<CompletionEvent> find(Connection dispatcher, int limit) throws SQLException {
    Binds binds =
        new Binds().set(CompletionSql.CONTRACTS, contracts).set(CompletionSql.LIMIT, limit);
    return new RoundTrip()
        .add(CompletionSql.FIND, binds)
        .send(dispatcher, null)
        .of(CompletionSql.DUE)
        .map(
            row ->
                new CompletionEvent(
                    row.get(DUE_COMPLETION_EVENT.SCOPE_KEY),
                    row.get(DUE_COMPLETION_EVENT.WORK_ID),
                    row.get(DUE_COMPLETION_EVENT.REVISION),
                    row.get(DUE_COMPLETION_EVENT.CONTRACT_KEY)));
  }

  /**
   * The result of claiming an event.
   *
   * @param isClaimed false if another transaction holds or has deleted the event
   * @param work the job's row; empty if a later event supersedes this one
   */
  record Claimed(boolean isClaimed, Optional<Row> work) {}

  /**
   * Deletes an event in the transaction that runs its callback.
   *
   * @throws dev.handofffence.internal.jdbc.UnusableStoreException on a store or epoch mismatch
   */
  Claimed claim(Connection transaction, CompletionEvent event) throws SQLException {
    Results results =
        new RoundTrip().add(CompletionSql.CLAIM, binds(event)).send(transaction, null);
    StoreCheck.require(StoreSql.store(results.of(StoreSql.READ)), store);
    boolean isClaimed = !results.of(CompletionSql.DELETE).isEmpty();
    return new Claimed(
        isClaimed, isClaimed ? results.of(CompletionSql.READ_WORK).optional() : Optional.empty());
  }

  /** Reschedules a failed event with exponential backoff. Requires autocommit mode. */
  void postpone(Connection runtime, CompletionEvent event, String code) throws SQLException {
    new RoundTrip()
        .add(CompletionSql.POSTPONE, binds(event).set(CompletionSql.CODE, code))
        .send(runtime, null);
  }

  private static Binds binds(CompletionEvent event) {
    return new Binds()
        .set(CompletionSql.SCOPE_KEY, event.scopeKey())
        .set(CompletionSql.WORK_ID, event.workId())
        .set(CompletionSql.REVISION, event.revision());
  }
}
