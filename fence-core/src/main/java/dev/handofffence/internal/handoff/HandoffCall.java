package dev.handofffence.internal.handoff;

import dev.handofffence.CancellationToken;
import dev.handofffence.HandoffResult;
import dev.handofffence.OperationResult;
import dev.handofffence.Problem;
import java.sql.SQLException;
import java.util.Optional;

/**
 * One fence call: entry checks, callback and final checks (protocol section 6).
 *
 * @param <X> the callback's checked exception
 */
final class HandoffCall<X extends Exception> {

  /** The application's callback with its arguments bound. */
  @FunctionalInterface
  interface Callback<X extends Exception> {
    boolean run() throws X;
  }

  private final HandoffContext context;
  private final Callback<X> callback;

  HandoffCall(HandoffContext context, Callback<X> callback) {
    this.context = context;
    this.callback = callback;
  }

  OperationResult<HandoffResult> run() throws X {
    CancellationToken.Registration registration = context.token().onCancel(context.guard()::cancel);
    try {
      return decide();
    } finally {
      registration.close();
    }
  }

  private OperationResult<HandoffResult> decide() throws X {
    OperationResult<EntryState> entry = new HandoffEntry(context).enter();
    if (entry instanceof OperationResult.Failure<EntryState> refusal) {
      return OperationResult.failure(refusal.problem());
    }
    EntryState entryState = entry.orElseThrow();
    context.warn(entryState);
    HandoffExit exit = new HandoffExit(context, entryState.session());
    boolean prepared = runCallback(exit);
    Optional<Problem> lateRefusal = exit.decide(prepared);
    return lateRefusal
        .map(OperationResult::<HandoffResult>failure)
        .orElseGet(() -> OperationResult.success(result(prepared, entryState)));
  }

  private boolean runCallback(HandoffExit exit) throws X {
    enterCallback();
    try {
      return callback.run();
    } catch (Throwable thrown) {
      context.guard().exit();
      exit.restoreAfter(thrown);
      throw thrown;
    } finally {
      context.guard().exit();
    }
  }

  /** Lets the token cancel the callback's statements too. */
  private void enterCallback() {
    boolean entered;
    try {
      entered = context.guard().enter(context.transaction().driverConnection());
    } catch (SQLException e) {
      throw context
          .cleanup()
          .afterFailure(FenceErrors.statementFailed(e), HandoffExitSql::rollbackCall);
    }
    if (!entered) {
      throw context.cleanup().canceled(null, HandoffExitSql::rollbackCall);
    }
  }

  private HandoffResult result(boolean prepared, EntryState entryState) {

    return new HandoffDecision(
        prepared,
        context.handoffId(),
        entryState.session().transactionId(),
        prepared && context.isLibraryManaged());
  }
}
