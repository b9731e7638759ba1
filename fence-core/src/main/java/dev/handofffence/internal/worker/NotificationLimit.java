package dev.handofffence.internal.worker;

import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Switches to polling for 500 ms after more than ten notifications in 100 ms, because PostgreSQL
 * serializes the commits of transactions that call NOTIFY. Thread-safe.
 */
final class NotificationLimit {

  private static final int MAX = 10;
  private static final long WINDOW_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
  private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

  private final LongSupplier nanos;
  private long windowEndsAt;
  private long pausesUntil;
  private int received;

  NotificationLimit(LongSupplier nanos) {
    this.nanos = nanos;
    this.windowEndsAt = nanos.getAsLong();
    this.pausesUntil = windowEndsAt;
  }

  synchronized void received(int notifications) {
    long now = nanos.getAsLong();
    if (windowEndsAt - now <= 0) {
      windowEndsAt = now + WINDOW_NANOS;
      received = 0;
    }
    received += notifications;
    if (received > MAX) {
      pausesUntil = now + PAUSE_NANOS;
    }
  }

  synchronized boolean isExceeded() {
    return pausesUntil - nanos.getAsLong() > 0;
  }
}
