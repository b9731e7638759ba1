package dev.handofffence.testing;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/**
 * A one-time fault. It blocks the first connection that reaches a {@link WirePoint} until it is
 * released or reset. Thread-safe.
 */
public final class WireFault implements AutoCloseable {

  private static final Duration TIMEOUT = Duration.ofMinutes(5);

  private final WirePoint point;
  private final CountDownLatch reached = new CountDownLatch(1);
  private final CompletableFuture<Boolean> continues = new CompletableFuture<>();

  WireFault(WirePoint point) {
    this.point = point;
  }

  WirePoint point() {
    return point;
  }

  /** Blocks the connection and returns whether it may continue. */
  boolean awaitDecision() {
    reached.countDown();
    return continues.join();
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
    continues.complete(true);
  }

  /** Resets the connection when it reaches the fault. Has no effect after {@link #release()}. */
  public void cut() {
    continues.complete(false);
  }

  /** Releases the connection, so that a failed test leaves no thread blocked. */
  @Override
  public void close() {
    release();
  }
}
