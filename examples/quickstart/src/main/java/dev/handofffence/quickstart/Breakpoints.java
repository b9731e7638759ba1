package dev.handofffence.quickstart;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;

/** Stops a payment at a chosen point, so that the demo can interfere exactly there. Thread-safe. */
final class Breakpoints {

  enum Point {
    /** The worker has started the job. */
    BEFORE_HANDOFF,
    /** The handoff has committed, and the request has not been sent. */
    AFTER_HANDOFF,
    /** The provider has charged the card, and has not responded. */
    AFTER_CHARGE,
    /** The provider has been asked for a job's charges, and has not responded. */
    BEFORE_LOOKUP
  }

  /** Holds everything that reaches its point, until it is closed. */
  static final class Breakpoint implements AutoCloseable {
    private final CountDownLatch closed = new CountDownLatch(1);
    private volatile boolean isReached;

    boolean isReached() {
      return isReached;
    }

    @Override
    public void close() {
      closed.countDown();
    }
  }

  private final Map<Point, Breakpoint> breakpoints = new ConcurrentHashMap<>();

  Breakpoint set(Point point) {
    Breakpoint breakpoint = new Breakpoint();
    breakpoints.put(point, breakpoint);
    return breakpoint;
  }

  /** Waits while a breakpoint is set at this point. */
  void pass(Point point) {
    Breakpoint breakpoint = breakpoints.get(point);
    if (breakpoint != null) {
      breakpoint.isReached = true;
      try {
        breakpoint.closed.await();
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt(); // the demo is ending
      }
    }
  }
}
