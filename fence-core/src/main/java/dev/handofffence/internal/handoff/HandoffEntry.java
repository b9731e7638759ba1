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
 * Runs the checks before the callback in one round trip. A refusal takes a second round trip to
 * roll back the first.
 */
final class HandoffEntry {

  /**
   * SQLSTATEs of a failed isolation check (division by zero), an isolation level that can no longer
   * be changed, and a read-only transaction.
   */
  private static final Set<String> UNUSABLE_TRANSACTION = Set.of("22012", "25001", "25006");

  /** SQLSTATEs of a database whose schema was never migrated. */
  private static final Set<String> UNDEFINED_TABLE_OR_SCHEMA = Set.of("42P01", "3F000");

  private final HandoffContext call;

  HandoffEntry(HandoffContext call) {
    this.call = call;
  }

  /**
   * Acquires the locks and runs the entry checks.
   *
   * @return the state that was read, or the first refusal
   * @throws dev.handofffence.FenceException DUR101 if the transaction is read-only or not READ
   *     COMMITTED; nothing is locked in that case
   */
  OperationResult<EntryState> enter() {
    EntryState entryState;
    try {
      entryState = Uninterrupted.send(this::send);
    } catch (SQLException e) {
      return failed(e);
    } catch (CancellationException neverSent) {
      throw FenceErrors.canceled(null);
    } catch (RuntimeException e) {
      throw call.cleanup().afterFailure(e, HandoffExitSql::rollbackCall);
    }
    return evaluate(entryState);
  }

  private EntryState send() throws SQLException {
    Invocation invocation = call.invocation();
    return HandoffEntrySql.enter(call, invocation.claim(), invocation.store());
  }

  private OperationResult<EntryState> evaluate(EntryState entryState) {
    if (call.token().isCancelled()) {
      throw call.cleanup().canceled(null, HandoffExitSql::rollbackCall);
    }
    if (!entryState.hasScope()) {
      Optional<Problem> storeProblem =
          call.cleanup()
              .query(
                  c -> StoreCheck.problem(HandoffExitSql.readStore(c), call.invocation().store()));
      return refuse(storeProblem.orElse(Problem.SCOPE_NOT_FOUND));
    }
    RowRefusal rowRefusal = entryState.refusal();
    if (rowRefusal == null) {
      return OperationResult.success(entryState);
    }
    if (rowRefusal.isMissingRow()) {
      return refuseMissingRow(rowRefusal);
    }
    return refuse(rowRefusal.problem());
  }

  private OperationResult<EntryState> refuse(Problem problem) {
    call.cleanup().run(HandoffExitSql::rollbackCall);
    return OperationResult.failure(problem);
  }

  /** Distinguishes a missing row from one that a broken row-level security policy cannot lock. */
  private OperationResult<EntryState> refuseMissingRow(RowRefusal refusal) {
    boolean isVisible =
        call.cleanup().query(c -> HandoffExitSql.isVisible(c, refusal, call.invocation().claim()));
    return refuse(isVisible ? Problem.SCHEMA_INCONSISTENT : refusal.problem());
  }

  /** Determines why the server rejected the transaction. */
  private RuntimeException unusable() {
    if (!call.owner().needsSavepoints()) {
      return CallersTransaction.required("the transaction is read-only or not READ COMMITTED");
    }
    return CallersTransaction.required(
        call.cleanup().query(HandoffExitSql::rollbackAndCheckReadOnly)
            ? "the server or the transaction is read-only: connect to the primary"
            : "the transaction is not READ COMMITTED");
  }

  private OperationResult<EntryState> failed(SQLException e) {
    String state = String.valueOf(e.getSQLState());
    if (UNUSABLE_TRANSACTION.contains(state)) {
      throw unusable();
    }
    if (call.token().isCancelled()) {
      throw call.cleanup().canceled(e, HandoffExitSql::rollbackCall);
    }
    DataAccessException failure = FenceErrors.statementFailed(e);
    if (!UNDEFINED_TABLE_OR_SCHEMA.contains(state)) {
      throw call.cleanup().afterFailure(failure, HandoffExitSql::rollbackCall);
    }
    if (!call.owner().needsSavepoints()
        || call.cleanup().query(HandoffExitSql::rollbackAndCheckSchemaMissing)) {
      return OperationResult.failure(Problem.SCHEMA_MISSING);
    }
    throw failure;
  }
}
