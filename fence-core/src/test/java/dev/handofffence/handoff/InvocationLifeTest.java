package dev.handofffence.handoff;

import static dev.handofffence.handoff.InactiveFence.assertDead;
import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.CancellationToken;
import dev.handofffence.HandoffFence;
import dev.handofffence.HandoffResult;
import dev.handofffence.OperationResult;
import dev.handofffence.fixture.Background;
import dev.handofffence.fixture.PermittedWork;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;

/**
 * A fence lives while its invocation's executor runs. Outside of that it refuses with DUR120, and
 * not one statement reaches the server: the connection it is given is never even touched.
 */
class InvocationLifeTest extends HandoffFixture {

  @Test
  void fence_isDeadAfterTheExecutorReturned_onEveryThread() throws Exception {
    HandoffFence retained = work.fence();
    work.finish();

    assertDead(retained);
    ExecutorService other = Executors.newSingleThreadExecutor();
    try {
      other
          .submit(
              () -> {
                assertDead(retained);
                return true;
              })
          .get();
    } finally {
      other.shutdownNow();
    }
  }

  @Test
  void fence_isDeadAfterTheExecutorThrew() throws Exception {
    work.finishAfter(
        () -> {
          throw new IllegalArgumentException("executor");
        });

    assertDead(work.fence());
  }

  @Test
  void fenceBorrowedFromAnEndedInvocation_isDead() throws Exception {
    work.finish();

    assertInactiveInAnotherExecutor(work.fence());
  }

  @Test
  void fenceBorrowedFromALiveInvocation_isDeadForTheBorrower() throws Exception {
    assertInactiveInAnotherExecutor(work.fence());
  }

  private void assertInactiveInAnotherExecutor(HandoffFence fence) throws Exception {
    FutureTask<Boolean> check = new FutureTask<>(() -> assertDead(fence), true);
    PermittedWork.create(database).finishAfter(check);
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
   * No thread tells whose helper it is. So this is a limit that guarantees.md names: the fence
   * still speaks for its own Work alone.
   */
  @Test
  void fenceLentToAHelperThreadOfAnotherInvocation_worksForItsOwnWork() throws Exception {
    FutureTask<HandoffResult> call =
        new FutureTask<>(
            () -> Background.start(() -> hand((tx, token) -> true)).result().orElseThrow());

    PermittedWork.create(database).finishAfter(call);

    assertThat(call.get().handoffPrepared()).isTrue();
    assertAllLocked();
  }
}
