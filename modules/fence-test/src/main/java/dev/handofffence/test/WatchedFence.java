package dev.handofffence.test;

import dev.handofffence.CancellationToken;
import dev.handofffence.ConnectionHandoffCallback;
import dev.handofffence.HandoffCallback;
import dev.handofffence.HandoffFence;
import dev.handofffence.HandoffResult;
import dev.handofffence.OperationResult;
import dev.handofffence.test.WatchedAttempt.Phase;
import java.sql.Connection;
import org.jooq.Configuration;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;

/** Records direct calls to the fence. */
record WatchedFence(HandoffFence fence, WatchedAttempt attempt) implements HandoffFence {

  private interface Decision<X extends Exception> {
    OperationResult<HandoffResult> decide() throws X;
  }

  @Override
  public <X extends Exception> OperationResult<HandoffResult> execute(
      Configuration transaction, HandoffCallback<X> callback, CancellationToken token) throws X {
    return this.<X>observed(
        () ->
            fence.execute(
                transaction,
                (HandoffCallback<X>)
                    (same, given) ->
                        attempt.callback(
                            same.dsl(),
                            tx -> callback.authorizeAndRecord(tx.configuration(), given),
                            message -> message),
                token));
  }

  @Override
  public <X extends Exception> OperationResult<HandoffResult> execute(
      Connection transaction, ConnectionHandoffCallback<X> callback, CancellationToken token)
      throws X {
    return this.<X>observed(
        () ->
            fence.execute(
                transaction,
                (ConnectionHandoffCallback<X>)
                    (same, given) ->
                        attempt.callback(
                            DSL.using(same, SQLDialect.POSTGRES),
                            tx -> callback.authorizeAndRecord(same, given),
                            message -> message),
                token));
  }

  private <X extends Exception> OperationResult<HandoffResult> observed(Decision<X> decision)
      throws X {
    attempt.usedFence();
    attempt.enter(Phase.DECIDING);
    OperationResult<HandoffResult> result = null;
    try {
      result = decision.decide();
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
