package dev.handofffence.testing;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/**
 * A network fault that a {@link WireProxy} injects once. The fault occurs at a {@link WirePoint},
 * which is a moment just before or after the server executes a particular SQL statement. The first
 * connection to reach that point is blocked. The test then calls {@link #release()} to let the
 * connection continue, or {@link #cut()} to reset it. This class is thread-safe.
 */
public final class WireFault implements AutoCloseable {

  private static final Duration TIMEOUT = Duration.ofMinutes(5);

  private final WirePoint point;
  private final CountDownLatch reached = new CountDownLatch(1);
  private final CompletableFuture<Boolean> mayContinue = new CompletableFuture<>();

  WireFault(WirePoint point) {
    this.point = point;
  }

  WirePoint point() {
    return point;
  }

  /**
   * Waits until {@link #release()} or {@link #cut()} is called, and returns whether the connection
   * may continue.
   */
  boolean awaitDecision() {
    reached.countDown();
    return mayContinue.join();
  }

  /** {@return whether a connection has reached the fault} */
  public boolean isReached() {
    return reached.getCount() == 0;
  }

  /**
   * Waits until a connection reaches the fault.
   *
   * @throws IllegalStateException on timeout or interrupt
   */
  public void awaitReached() {
    try {
      if (!reached.await(TIMEOUT.toSeconds(), TimeUnit.SECONDS)) {
        throw new IllegalStateException("No connection reached the point " + point);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("Interrupted while waiting for the point " + point, e);
    }
  }

  /** Lets the connection continue. Has no effect after {@link #cut()}. */
  public void release() {
    mayContinue.complete(true);
  }

  /** Resets the connection when it reaches the fault. Has no effect after {@link #release()}. */
  public void cut() {
    mayContinue.complete(false);
  }

  /** Calls {@link #release()}, so that a failed test leaves no thread blocked. */
  @Override
  public void close() {
    release();
  }
}
