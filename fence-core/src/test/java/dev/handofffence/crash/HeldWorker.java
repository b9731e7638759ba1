package dev.handofffence.crash;

import dev.handofffence.Problem;
import dev.handofffence.ProviderSafety;
import dev.handofffence.fixture.Background;
import dev.handofffence.worker.RunResult;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/** Another worker in this process, which runs one pass and waits at a stop. */
final class HeldWorker implements Stops {

  private final Stop stop;
  private final CountDownLatch arrived = new CountDownLatch(1);
  private final CountDownLatch mayGoOn = new CountDownLatch(1);
  private final Background<RunResult> pass;

  private HeldWorker(CrashFixture scene, Stop stop) {
    this.stop = stop;
    this.pass = Background.start(() -> scene.worker(this).runOnce(1, Duration.ofMinutes(5)));
  }

  /** Takes one Work and returns when its attempt is at the stop. */
  static HeldWorker at(Stop stop, CrashFixture scene) throws InterruptedException {
    HeldWorker worker = new HeldWorker(scene, stop);
    if (!worker.arrived.await(300, TimeUnit.SECONDS)) {
      throw new IllegalStateException("No attempt came to the stop " + stop);
    }
    return worker;
  }

  /** Lets the attempt go on, and returns what came of the pass. */
  RunResult goOn() throws Exception {
    mayGoOn.countDown();
    return pass.result();
  }

  void end() {
    try {
      goOn();
    } catch (Exception e) {
      throw new IllegalStateException(e);
    }
  }

  @Override
  public void reach(Stop reached) throws InterruptedException {
    if (reached == stop) {
      arrived.countDown();
      mayGoOn.await();
    }
  }

  @Override
  public void refused(ProviderSafety safety, Problem problem) {}
}
