package dev.handofffence.test.soak;

import dev.handofffence.worker.RunResult;
import dev.handofffence.worker.Worker;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** A worker that claims one job and then stops responding until it is resumed. */
final class StalledWorker {

  /** Where an attempt can stall. */
  enum Point {
    BEFORE_HANDOFF,
    /** Between the send check and the write of the request. */
    BEFORE_WRITE,
    AFTER_RESPONSE
  }

  /** Lets a worker stall during an attempt. */
  interface Stall {
    Stall NEVER = (point, order) -> true;

    /**
     * Blocks if the worker stalls at this point, and returns whether it has kept its database
     * connections. A worker that loses them must not write its request: docs/guides/reconcilers.md
     * names that as the remaining gap.
     */
    boolean at(Point point, Order order);
  }

  private final Shop shop;
  private final Point point;
  private final CompletableFuture<Void> stalled = new CompletableFuture<>();
  private final CompletableFuture<Void> resumed = new CompletableFuture<>();
  private final CompletableFuture<RunResult> run;
  private volatile boolean isConnected = true;
  private volatile Optional<Order> stalledOrder = Optional.empty();

  /** Starts the worker, and waits until it has stalled or finished. */
  StalledWorker(Shop shop) {
    this.shop = shop;
    this.point = Shop.pick(List.of(Point.values()), shop.random);
    Worker.Builder worker = shop.worker(this::stall).concurrency(1);
    run =
        CompletableFuture.supplyAsync(
            () -> worker.runOnce(1, Simulation.TIMEOUT), task -> new Thread(task).start());
    await(CompletableFuture.anyOf(stalled, run));
  }

  private boolean stall(Point reached, Order order) {
    if (reached == point && !resumed.isDone()) {
      shop.journal.log(order, "the worker stalls " + point);
      shop.journal.count("stalled attempts");
      stalledOrder = Optional.of(order);
      stalled.complete(null);
      resumed.join(); // Like a frozen process, join() ignores interrupts.
      shop.journal.log(order, "the worker resumes");
    }
    return isConnected;
  }

  /** Returns the order whose request had passed the send check when the worker stalled. */
  Optional<Order> orderInFlight() {
    return stalledOrder.filter(order -> point != Point.BEFORE_HANDOFF);
  }

  /** Notes that the database server has ended the worker's sessions. */
  void disconnect() {
    isConnected = false;
  }

  /** Unblocks the attempt, and waits until the worker has reported its outcome. */
  void resume() {
    resumed.complete(null);
    await(run);
  }

  private static void await(CompletableFuture<?> future) {
    future.orTimeout(Simulation.TIMEOUT.toSeconds(), TimeUnit.SECONDS).join();
  }
}
