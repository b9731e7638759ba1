package dev.handofffence.handoff;

import static dev.handofffence.handoff.InactiveFence.assertInactive;
import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.CancellationToken;
import dev.handofffence.HandoffFence;
import dev.handofffence.HandoffResult;
import dev.handofffence.OperationResult;
import dev.handofffence.fixture.Background;
import dev.handofffence.fixture.RunningJob;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;

/**
 * A fence is valid only while its executor runs. After the executor has finished, or on another
 * executor's thread, the fence is inactive: it refuses every call with DUR120 and does not use the
 * connection.
 */
class InvocationLifecycleTest extends HandoffFixture {

  @Test
  void fence_isInactiveAfterTheExecutorReturned_onEveryThread() throws Exception {
    HandoffFence retained = work.fence();
    work.finish();

    assertInactive(retained);
    ExecutorService other = Executors.newSingleThreadExecutor();
    try {
      other
          .submit(
              () -> {
                assertInactive(retained);
                return true;
              })
          .get();
    } finally {
      other.shutdownNow();
    }
  }

  @Test
  void fence_isInactiveAfterTheExecutorThrew() throws Exception {
    work.finishAfter(
        () -> {
          throw new IllegalArgumentException("executor");
        });

    assertInactive(work.fence());
  }

  @Test
  void fenceOfAnEndedInvocation_isInactiveInAnotherExecutor() throws Exception {
    work.finish();

    assertInactiveInAnotherExecutor(work.fence());
  }

  @Test
  void fenceOfARunningInvocation_isInactiveInAnotherExecutor() throws Exception {
    assertInactiveInAnotherExecutor(work.fence());
  }

  private void assertInactiveInAnotherExecutor(HandoffFence fence) throws Exception {
    FutureTask<Boolean> check = new FutureTask<>(() -> assertInactive(fence), true);
    RunningJob.create(database).finishAfter(check);
    check.get();
  }

  @Test
  void fence_worksOnAHelperThreadOfItsExecutor() throws Exception {
    ExecutorService helper = Executors.newSingleThreadExecutor();
    try {
      OperationResult<HandoffResult> result =
          work.run(
              fence ->
                  helper
                      .submit(
                          () ->
                              fence.execute(
                                  caller.connection(),
                                  (tx, token) -> true,
                                  CancellationToken.none()))
                      .get());
      assertThat(result.orElseThrow().handoffPrepared()).isTrue();
    } finally {
      helper.shutdownNow();
    }
  }

  /**
   * The library cannot determine which executor started a helper thread, so it accepts a call from
   * another executor's helper thread. The fence still checks the job for which it was created.
   */
  @Test
  void fenceUsedOnAHelperThreadOfAnotherInvocation_validatesOnlyItsOwnJob() throws Exception {
    FutureTask<HandoffResult> call =
        new FutureTask<>(
            () -> Background.start(() -> callFence((tx, token) -> true)).result().orElseThrow());

    RunningJob.create(database).finishAfter(call);

    assertThat(call.get().handoffPrepared()).isTrue();
    assertAllLocked();
  }
}
