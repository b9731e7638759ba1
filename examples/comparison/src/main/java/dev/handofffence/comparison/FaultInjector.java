package dev.handofffence.comparison;

import dev.handofffence.comparison.Scenario.Change;
import dev.handofffence.comparison.Scenario.Fault;
import dev.handofffence.comparison.Scenario.Point;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Injects the fault of a {@link Scenario} into one payment, in the same way for every library.
 * Thread-safe.
 */
final class FaultInjector {

  private final Scenario scenario;

  /**
   * Changes the application's data during the fault, for example by revoking the customer's
   * authorization.
   */
  private final Runnable change;

  private final CompletableFuture<Boolean> reached = new CompletableFuture<>();
  private final CompletableFuture<Boolean> released = new CompletableFuture<>();
  private volatile long faultyProcess;
  private volatile boolean takenOver;
  private volatile boolean resumedAttemptFinished;

  FaultInjector(Scenario scenario, Runnable change) {
    this.scenario = scenario;
    this.change = change;
  }

  /**
   * An attempt reports its progress by sending HTTP requests to {@link ProviderServer}. The server
   * calls this method with the point that the attempt has reached. The fault is injected into the
   * first attempt that reaches {@link Scenario#point}. If the fault is to kill or freeze the worker
   * process, this method only blocks the request until {@link #release} is called. In the meantime,
   * {@link Harness} sends SIGKILL or SIGSTOP to the process.
   *
   * @return false if the request must fail
   */
  boolean reach(Point point, long process) {
    if (reached.isDone()) {
      takenOver = true;
    } else if (point == scenario.point() && reached.complete(true)) {
      faultyProcess = process;
      if (scenario.fault().stopsProcess()) {
        return released.join();
      }
      change.run();
      released.completeOnTimeout(true, pause().toMillis(), TimeUnit.MILLISECONDS).join();
      return !scenario.fault().failsRequest();
    }
    return true;
  }

  /** Some libraries deliver a cancellation asynchronously, so even a brief fault takes a moment. */
  private Duration pause() {
    if (scenario.fault() == Fault.LONG_STALL) {
      return Library.SEND_LIMIT.plusSeconds(1);
    }
    return scenario.change() == Change.CANCELED ? Duration.ofSeconds(2) : Duration.ZERO;
  }

  boolean isReached() {
    return reached.isDone();
  }

  /**
   * Returns whether another attempt has started. Only meaningful while the first attempt is
   * blocked.
   */
  boolean isTakenOver() {
    return takenOver;
  }

  /** Lets the attempt that is blocked in {@link #reach} continue. */
  void release() {
    released.complete(true);
  }

  void attemptFinished(long process) {
    if (released.isDone() && process == faultyProcess) {
      resumedAttemptFinished = true;
    }
  }

  boolean isResumedAttemptFinished() {
    return resumedAttemptFinished;
  }
}
