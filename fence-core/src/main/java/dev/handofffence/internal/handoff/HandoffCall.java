package dev.handofffence.internal.handoff;

import dev.handofffence.CancellationToken;
import dev.handofffence.HandoffResult;
import dev.handofffence.OperationResult;
import dev.handofffence.Problem;
import dev.handofffence.internal.dispatch.Claim;
import dev.handofffence.internal.store.TransactionId;
import java.sql.SQLException;
import java.util.Optional;

/**
 * One call of the fence, which reads as protocol section 6 does: entry, callback, last checks.
 *
 * @param <X> checked exception of the callback
 */
final class HandoffCall<X extends Exception> {

  /** The application's step, with its arguments bound. */
  @FunctionalInterface
  interface Callback<X extends Exception> {
    boolean run() throws X;
  }

  private final HandoffContext call;
  private final Callback<X> callback;

  HandoffCall(HandoffContext call, Callback<X> callback) {
    this.call = call;
    this.callback = callback;
  }

  OperationResult<HandoffResult> run() throws X {
    CancellationToken.Registration registration = call.token().onCancel(call.guard()::cancel);
    try {
      return decide();
    } finally {
      registration.close();
    }
  }

  private OperationResult<HandoffResult> decide() throws X {
    OperationResult<HandoffFacts> entry = new HandoffEntry(call).enter();
    if (entry instanceof OperationResult.Failure<HandoffFacts> refusal) {
      return OperationResult.failure(refusal.problem());
    }
    HandoffFacts facts = entry.orElseThrow();
    call.warn(facts.session());
    HandoffExit exit = new HandoffExit(call, facts.session());
    boolean prepared = callBack(exit);
    Optional<Problem> lateRefusal = exit.decide(prepared);
    return lateRefusal
        .map(OperationResult::<HandoffResult>failure)
        .orElseGet(() -> OperationResult.success(result(prepared, facts)));
  }

  private boolean callBack(HandoffExit exit) throws X {
    enterCallback();
    try {
      return callback.run();
    } catch (Throwable thrown) {
      call.guard().exit();
      exit.restoreAfter(thrown);
      throw thrown;
    } finally {
      call.guard().exit();
    }
  }

  /** The token reaches statements of the callback as well: all of them belong to the call. */
  private void enterCallback() {
    boolean entered;
    try {
      entered = call.guard().enter(call.transaction().driverConnection());
    } catch (SQLException e) {
      throw call.restoration().after(FenceErrors.statementFailed(e), HandoffExitSql::withdraw);
    }
    if (!entered) {
      throw call.restoration().cancelled(null, HandoffExitSql::withdraw);
    }
  }

  private HandoffResult result(boolean prepared, HandoffFacts facts) {
    Claim claim = call.invocation().claim();
    return new HandoffDecision(
        prepared,
        new TransactionId(
            call.invocation().store(),
            facts.session().transactionId(),
            claim.scope(),
            claim.workId(),
            claim.leaseGeneration(),
            facts.lastLocker()),
        prepared && call.isWhole());
  }
}
