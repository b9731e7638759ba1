package dev.handofffence.internal.worker;

import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Limits the rate of the notifications that wake workers for new jobs. When jobs arrive quickly,
 * polling is cheaper: each notification reaches every listening session, and a poll claims jobs in
 * larger batches. After more than ten notifications in 100 ms, the worker therefore stops
 * requesting notifications for 500 ms and relies on polling. During that time, enqueues do not call
 * NOTIFY for this worker. Thread-safe.
 */
final class NotificationLimit {

  private static final int MAX_PER_WINDOW = 10;
  private static final long WINDOW_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
  private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

  private final LongSupplier nanoClock;
  private long windowEndsAt;
  private long pausedUntil;
  private int received;

  NotificationLimit(LongSupplier nanoClock) {
    this.nanoClock = nanoClock;
    this.windowEndsAt = nanoClock.getAsLong();
    this.pausedUntil = windowEndsAt;
  }

  synchronized void received(int notifications) {
    long now = nanoClock.getAsLong();
    if (windowEndsAt - now <= 0) {
      windowEndsAt = now + WINDOW_NANOS;
      received = 0;
    }
    received += notifications;
    if (received > MAX_PER_WINDOW) {
      pausedUntil = now + PAUSE_NANOS;
    }
  }

  synchronized boolean isExceeded() {
    return pausedUntil - nanoClock.getAsLong() > 0;
  }
}
