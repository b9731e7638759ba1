package dev.handofffence.internal.worker;

import static dev.handofffence.generated.Tables.DUE_COMPLETION_EVENT;

import dev.handofffence.internal.sql.Binds;
import dev.handofffence.internal.sql.RoundTrip;
import dev.handofffence.internal.sql.Row;
import dev.handofffence.internal.sql.Rows;
import dev.handofffence.internal.store.StoreCheck;
import dev.handofffence.internal.store.StoreIdentity;
import dev.handofffence.internal.store.StoreSql;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;

/** Ends of Work that applications have not been told of. Thread-safe. */
public final class CompletionEvents {

  private final StoreIdentity store;
  private final String[] contracts;

  /**
   * Knows nothing yet.
   *
   * @param contracts whose ends this process can tell, as {@code name/version}
   */
  public CompletionEvents(StoreIdentity store, List<String> contracts) {
    this.store = store;
    this.contracts = contracts.toArray(String[]::new);
  }

  /** Finds notices that are due, with the dispatcher's login. */
  public List<CompletionEvent> find(Connection dispatcher, int limit) throws SQLException {
    Binds binds = new Binds().set("contracts", contracts).set("limit", limit);
    return new RoundTrip()
        .add(CompletionSql.FIND, binds)
        .send(dispatcher, null)
        .get(0)
        .map(
            row ->
                new CompletionEvent(
                    row.get(DUE_COMPLETION_EVENT.SCOPE_KEY),
                    row.get(DUE_COMPLETION_EVENT.WORK_ID),
                    row.get(DUE_COMPLETION_EVENT.REVISION),
                    row.get(DUE_COMPLETION_EVENT.CONTRACT_KEY)));
  }

  /**
   * Result of taking a notice.
   *
   * @param isClaimed false when another transaction has it, or has had it
   * @param work to be read by {@link dev.handofffence.internal.store.WorkReader}; empty when a
   *     later notice tells of the Work
   */
  public record Claimed(boolean isClaimed, Optional<Row> work) {}

  /**
   * Removes a notice in the transaction in which the application is told.
   *
   * @throws dev.handofffence.internal.jdbc.UnusableStoreException when store or epoch are not ours
   */
  public Claimed claim(Connection transaction, CompletionEvent notice) throws SQLException {
    List<Rows> results =
        new RoundTrip().add(CompletionSql.TAKE, binds(notice)).send(transaction, null);
    StoreCheck.require(StoreSql.store(results.get(0)), store);
    boolean isTaken = !results.get(1).isEmpty();
    return new Claimed(isTaken, isTaken ? results.get(2).stream().findAny() : Optional.empty());
  }

  /**
   * Puts a notice off, longer after each failure. One trip on a connection in autocommit mode.
   *
   * @param code why the application could not be told
   */
  public void postpone(Connection runtime, CompletionEvent notice, String code)
      throws SQLException {
    new RoundTrip().add(CompletionSql.PUT_OFF, binds(notice).set("code", code)).send(runtime, null);
  }

  private static Binds binds(CompletionEvent notice) {
    return new Binds()
        .set("scope_key", notice.scopeKey())
        .set("work_id", notice.workId())
        .set("revision", notice.revision());
  }
}
