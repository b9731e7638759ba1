package dev.handofffence.test;

import dev.handofffence.CancellationToken;
import dev.handofffence.ConnectionHandoffCallback;
import dev.handofffence.HandoffCallback;
import dev.handofffence.HandoffFence;
import dev.handofffence.HandoffResult;
import dev.handofffence.OperationResult;
import dev.handofffence.test.RecordedAttempt.Phase;
import java.sql.Connection;
import org.jooq.Configuration;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;

/**
 * Wraps the fence to record handoffs and inject faults, for an executor under test that calls
 * {@code job.fence()} instead of {@code job.handOff}.
 */
record RecordingFence(HandoffFence fence, RecordedAttempt attempt) implements HandoffFence {

  private interface FenceCall<X extends Exception> {
    OperationResult<HandoffResult> run() throws X;
  }

  @Override
  public <X extends Exception> OperationResult<HandoffResult> execute(
      Configuration transaction, HandoffCallback<X> callback, CancellationToken token) throws X {
    return this.<X>runAndRecord(() ->
        fence.execute(
            transaction,
            (HandoffCallback<X>)
                (callbackTx, callbackToken) ->
                    attempt.callback(
                        callbackTx.dsl(),
                        tx -> callback.authorizeAndRecord(tx.configuration(), callbackToken)),
            token));
  }

  @Override
  public <X extends Exception> OperationResult<HandoffResult> execute(
      Connection transaction, ConnectionHandoffCallback<X> callback, CancellationToken token)
      throws X {
    return this.<X>runAndRecord(() ->
        fence.execute(
            transaction,
            (ConnectionHandoffCallback<X>)
                (callbackTx, callbackToken) ->
                    attempt.callback(
                        DSL.using(callbackTx, SQLDialect.POSTGRES),
                        tx -> callback.authorizeAndRecord(callbackTx, callbackToken)),
            token));
  }

  private <X extends Exception> OperationResult<HandoffResult> runAndRecord(FenceCall<X> call)
      throws X {
    attempt.markFenceUsed();
    attempt.enter(Phase.DECIDING);
    OperationResult<HandoffResult> result = null;
    try {
      result = call.run();
      return result;
    } finally {
      if (result != null && result.isSuccess() && result.orElseThrow().handoffPrepared()) {
        attempt.enter(Phase.PREPARED);
      } else {
        attempt.refused();
      }
    }
  }

  @Override
  public void requireCommitted(HandoffResult handoff) {
    boolean isConfirmed = false;
    try {
      fence.requireCommitted(handoff);
      isConfirmed = true;
    } finally {
      if (!isConfirmed) {
        attempt.refused();
      }
    }
    attempt.committed();
  }
}
