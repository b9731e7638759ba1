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

  private final HandoffContext context;

  HandoffEntry(HandoffContext context) {
    this.context = context;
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
      return handleFailure(e);
    } catch (CancellationException neverSent) {
      throw FenceErrors.canceled(null);
    } catch (RuntimeException e) {
      throw context.cleanup().afterFailure(e, HandoffExitSql::rollbackCall);
    }
    return evaluate(entryState);
  }

  private EntryState send() throws SQLException {
    Invocation invocation = context.invocation();
    return HandoffEntrySql.enter(context, invocation.claim(), invocation.store());
  }

  private OperationResult<EntryState> evaluate(EntryState entryState) {
    if (context.token().isCancelled()) {
      throw context.cleanup().canceled(null, HandoffExitSql::rollbackCall);
    }
    if (!entryState.hasScope()) {
      Optional<Problem> storeProblem =
          context
              .cleanup()
              .query(
                  c ->
                      StoreCheck.problem(
                          HandoffExitSql.readStore(c), context.invocation().store()));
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
    context.cleanup().run(HandoffExitSql::rollbackCall);
    return OperationResult.failure(problem);
  }

  /** Distinguishes a missing row from one that a broken row-level security policy cannot lock. */
  private OperationResult<EntryState> refuseMissingRow(RowRefusal refusal) {
    boolean isVisible =
        context
            .cleanup()
            .query(c -> HandoffExitSql.isVisible(c, refusal, context.invocation().claim()));
    return refuse(isVisible ? Problem.SCHEMA_INCONSISTENT : refusal.problem());
  }

  /** Determines why the server rejected the transaction. */
  private RuntimeException unusableTransaction() {
    if (!context.owner().needsSavepoints()) {
      return CallersTransaction.required("the transaction is read-only or not READ COMMITTED");
    }
    return CallersTransaction.required(
        context.cleanup().query(HandoffExitSql::rollbackAndCheckReadOnly)
            ? "the server or the transaction is read-only: connect to the primary"
            : "the transaction is not READ COMMITTED");
  }

  private OperationResult<EntryState> handleFailure(SQLException e) {
    String state = String.valueOf(e.getSQLState());
    if (UNUSABLE_TRANSACTION.contains(state)) {
      throw unusableTransaction();
    }
    if (context.token().isCancelled()) {
      throw context.cleanup().canceled(e, HandoffExitSql::rollbackCall);
    }
    DataAccessException failure = FenceErrors.statementFailed(e);
    if (!UNDEFINED_TABLE_OR_SCHEMA.contains(state)) {
      throw context.cleanup().afterFailure(failure, HandoffExitSql::rollbackCall);
    }
    if (!context.owner().needsSavepoints()
        || context.cleanup().query(HandoffExitSql::rollbackAndCheckSchemaMissing)) {
      return OperationResult.failure(Problem.SCHEMA_MISSING);
    }
    throw failure;
  }
}
