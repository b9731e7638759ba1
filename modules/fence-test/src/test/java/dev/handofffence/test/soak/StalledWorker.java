package dev.handofffence.test.soak;

import dev.handofffence.worker.RunResult;
import dev.handofffence.worker.Worker;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/** A worker that claims jobs and then stops responding until it is resumed. */
final class StalledWorker {

  private final CompletableFuture<Boolean> resumed = new CompletableFuture<>();
  private final CompletableFuture<RunResult> run;

  /**
   * Starts the worker and waits until the given number of attempts are blocked. The caller must
   * ensure that at least that many jobs are due.
   */
  StalledWorker(Shop shop, int attempts) {
    AtomicInteger remaining = new AtomicInteger(attempts);
    CompletableFuture<Boolean> stalled = new CompletableFuture<>();
    Runnable pause =
        () -> {
          if (remaining.decrementAndGet() == 0) {
            stalled.complete(true);
          }
          resumed.join();
        };
    Worker.Builder worker = shop.worker(Optional.of(pause)).concurrency(attempts);
    run =
        CompletableFuture.supplyAsync(
            () -> worker.runOnce(attempts, Simulation.TIMEOUT), task -> new Thread(task).start());
    await(CompletableFuture.anyOf(stalled, run));
    shop.count("stalled attempts", attempts);
  }

  /** Unblocks the attempts, and waits until they have reported their outcomes. */
  void resume() {
    resumed.complete(true);
    await(run);
  }

  private static void await(CompletableFuture<?> future) {
    future.orTimeout(Simulation.TIMEOUT.toSeconds(), TimeUnit.SECONDS).join();
  }
}
