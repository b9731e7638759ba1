package dev.handofffence.internal.handoff;

import static dev.handofffence.fixture.ApplicationSchema.mark;
import static dev.handofffence.fixture.ApplicationSchema.record;
import static dev.handofffence.handoff.InactiveFence.assertInactive;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.handofffence.CancellationToken;
import dev.handofffence.HandoffResult;
import dev.handofffence.OperationResult;
import dev.handofffence.Problem;
import dev.handofffence.handoff.HandoffFixture;
import org.junit.jupiter.api.Test;

/**
 * Tests that a fence is unusable before its invocation starts and after it ends. The tests control
 * the invocation directly, because the public API cannot reliably produce this timing.
 */
class InvocationTest extends HandoffFixture {

  @Test
  void fence_isInactiveBeforeTheExecutorRuns() throws Exception {
    assertInactive(Invocations.of(database, work).fence());
  }

  @Test
  void fence_isInactiveOnceTheWorkerHasEndedTheInvocation() throws Exception {
    Invocation invocation = Invocations.of(database, work);
    invocation.run(() -> {
      invocation.end();
      assertInactive(invocation.fence());
      return true;
    });
  }

  @Test
  void invocation_runsOnce() throws Exception {
    Invocation invocation = Invocations.of(database, work);
    invocation.run(() -> true);
    assertThatThrownBy(() -> invocation.run(() -> true)).isInstanceOf(IllegalStateException.class);
    assertInactive(invocation.fence());
  }

  @Test
  void invocationThatEndsDuringTheCallback_refusesTheHandoff() throws Exception {
    mark(caller.connection(), "ended");
    Invocation invocation = Invocations.of(database, work);
    OperationResult<HandoffResult> result =
        invocation.run(() ->
            invocation
                .fence()
                .execute(
                    caller.connection(),
                    (tx, token) -> {
                      invocation.end();
                      return record(tx, "ended");
                    },
                    CancellationToken.none()));

    assertThat(result).isEqualTo(OperationResult.failure(Problem.NO_LIVE_INVOCATION));
    assertAllLocked();
    assertSavepointsReleased();
    assertThat(caller.scopes()).isEmpty();
    caller.commit();
    assertThat(application.isRecorded("ended")).isFalse();
    assertThat(application.isMarked("ended")).isTrue();
  }
}
