package dev.handofffence.crash;

import dev.handofffence.Problem;
import dev.handofffence.ProviderSafety;
import dev.handofffence.fixture.Background;
import dev.handofffence.worker.RunResult;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/** An in-process worker that runs one job and blocks at a breakpoint. */
final class BlockedWorker implements Breakpoints {

  private final Breakpoint breakpoint;
  private final CountDownLatch arrived = new CountDownLatch(1);
  private final CountDownLatch resumed = new CountDownLatch(1);
  private final Background<RunResult> run;

  private BlockedWorker(CrashFixture fixture, Breakpoint breakpoint) {
    this.breakpoint = breakpoint;
    this.run = Background.start(() -> fixture.worker(this).runOnce(1, Duration.ofMinutes(5)));
  }

  /** Starts an in-process worker and waits until its attempt reaches the breakpoint. */
  static BlockedWorker at(Breakpoint breakpoint, CrashFixture fixture) throws InterruptedException {
    BlockedWorker worker = new BlockedWorker(fixture, breakpoint);
    if (!worker.arrived.await(300, TimeUnit.SECONDS)) {
      throw new IllegalStateException("No attempt reached the breakpoint " + breakpoint);
    }
    return worker;
  }

  /** Resumes the attempt and returns the result of the worker's {@code runOnce} call. */
  RunResult resume() throws Exception {
    resumed.countDown();
    return run.result();
  }

  /**
   * Resumes the attempt and waits for the worker to stop. Wraps any exception in an unchecked one.
   */
  void finish() {
    try {
      resume();
    } catch (Exception e) {
      throw new IllegalStateException(e);
    }
  }

  @Override
  public void reach(Breakpoint reached) throws InterruptedException {
    if (reached == breakpoint) {
      arrived.countDown();
      resumed.await();
    }
  }

  @Override
  public void refused(ProviderSafety safety, Problem problem) {}
}
