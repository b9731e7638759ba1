package dev.handofffence.internal.handoff;

import dev.handofffence.OperationResult;
import dev.handofffence.Problem;
import dev.handofffence.internal.jdbc.CallersTransaction;
import dev.handofffence.internal.store.StoreCheck;
import java.sql.SQLException;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CancellationException;
import org.jooq.exception.DataAccessException;

/**
 * Everything before the callback: one round trip, and a second one when it is refused, after which
 * nothing is left of the first.
 */
final class HandoffEntry {

  /** The division by zero of the first check; and what a standby says. */
  private static final Set<String> UNUSABLE_TRANSACTION = Set.of("22012", "25006");

  /** SQLSTATEs of a database whose schema was never migrated. */
  private static final Set<String> UNDEFINED_TABLE_OR_SCHEMA = Set.of("42P01", "3F000");

  private final HandoffContext call;

  HandoffEntry(HandoffContext call) {
    this.call = call;
  }

  /**
   * Enters.
   *
   * @return the facts, all of which hold, or the first refusal
   * @throws dev.handofffence.FenceException DUR101 when the server says that the transaction is not
   *     READ COMMITTED or read-only; nothing was locked
   */
  OperationResult<HandoffFacts> enter() {
    HandoffFacts facts;
    try {
      facts = Uninterrupted.send(this::send);
    } catch (SQLException e) {
      return failed(e);
    } catch (CancellationException neverSent) {
      throw FenceErrors.cancelled(null);
    } catch (RuntimeException e) {
      throw call.restoration().after(e, HandoffExitSql::withdraw);
    }
    return judge(facts);
  }

  private HandoffFacts send() throws SQLException {
    Invocation invocation = call.invocation();
    return HandoffEntrySql.enter(call, invocation.claim(), invocation.store());
  }

  private OperationResult<HandoffFacts> judge(HandoffFacts facts) {
    if (call.token().isCancelled()) {
      throw call.restoration().cancelled(null, HandoffExitSql::withdraw);
    }
    if (!facts.hasScope()) {
      Optional<Problem> ofStore =
          call.restoration()
              .ask(
                  c ->
                      StoreCheck.problem(
                          HandoffExitSql.withdrawAndReadStore(c), call.invocation().store()));
      return OperationResult.failure(ofStore.orElse(Problem.SCOPE_NOT_FOUND));
    }
    RowRefusal ofRows = facts.refusal();
    if (ofRows == null) {
      return OperationResult.success(facts);
    }
    if (ofRows.isOfAnAbsentRow()) {
      return refusedAsAbsent(ofRows);
    }
    call.restoration().run(HandoffExitSql::withdraw);
    return OperationResult.failure(ofRows.problem());
  }

  /** Row-level security may show a row and hide it from locking, which then finds none. */
  private OperationResult<HandoffFacts> refusedAsAbsent(RowRefusal refusal) {
    boolean isThere =
        call.restoration()
            .ask(c -> HandoffExitSql.withdrawAndLookFor(c, refusal, call.invocation().claim()));
    return OperationResult.failure(isThere ? Problem.SCHEMA_INCONSISTENT : refusal.problem());
  }

  /** Says what the server found out about the transaction; nothing was locked. */
  private RuntimeException unusable() {
    return CallersTransaction.required(
        call.restoration().ask(HandoffExitSql::withdrawAndFindReadOnly)
            ? "the server or the transaction is read-only: connect to the primary"
            : "the transaction is not READ COMMITTED");
  }

  private OperationResult<HandoffFacts> failed(SQLException e) {
    String state = String.valueOf(e.getSQLState());
    if (UNUSABLE_TRANSACTION.contains(state)) {
      throw unusable();
    }
    if (call.token().isCancelled()) {
      throw call.restoration().cancelled(e, HandoffExitSql::withdraw);
    }
    DataAccessException failure = FenceErrors.statementFailed(e);
    if (!UNDEFINED_TABLE_OR_SCHEMA.contains(state)) {
      throw call.restoration().after(failure, HandoffExitSql::withdraw);
    }
    if (call.restoration().ask(HandoffExitSql::withdrawAndLookForSchema)) {
      return OperationResult.failure(Problem.SCHEMA_MISSING);
    }
    throw failure;
  }
}
