package dev.handofffence.internal.claim;

import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Spaces out a query that reads an index from its start. While an old snapshot keeps vacuum from
 * removing finished jobs, such a query reads an entry for each of them. The budget counts entries
 * instead of time, so that a slow network or commit does not delay a cheap query. Thread-safe.
 */
public final class ScanBudget {

  /**
   * How much budget can be saved up while scans are cheap or rare. Later scans use it up before
   * they are delayed.
   */
  private static final long MAX_CREDIT_NANOS = TimeUnit.SECONDS.toNanos(1);

  private static final long MAX_DELAY_NANOS = TimeUnit.SECONDS.toNanos(10);

  private final LongSupplier nanoClock;
  private final long nanosPerEntry;

  /** The time from which the next scan may start. Each entry that is read moves it forward. */
  private long paidUntil;

  private ScanBudget(LongSupplier nanoClock, long entriesPerSecond) {
    this.nanosPerEntry = TimeUnit.SECONDS.toNanos(1) / entriesPerSecond;
    this.nanoClock = nanoClock;
    this.paidUntil = nanoClock.getAsLong() - MAX_CREDIT_NANOS;
  }

  /** For scans that a new job may be waiting for. */
  public static ScanBudget forPolls(LongSupplier nanoClock) {
    return new ScanBudget(nanoClock, 100_000);
  }

  /**
   * Returns the smaller budget for less urgent scans, which look for overdue jobs and for
   * completion events that are waiting for a worker.
   */
  public static ScanBudget forRecovery(LongSupplier nanoClock) {
    return new ScanBudget(nanoClock, 40_000);
  }

  /** Charges a scan that has read this many index entries. */
  public synchronized void spend(long entries) {
    long now = nanoClock.getAsLong();
    long debt = Math.max(-MAX_CREDIT_NANOS, paidUntil - now) + entries * nanosPerEntry;
    paidUntil = now + Math.min(MAX_DELAY_NANOS, debt);
  }

  /** Returns the time until the next scan, which is zero if it may start now. */
  public synchronized long nanosUntilScan() {
    return Math.max(0, paidUntil - nanoClock.getAsLong());
  }
}
