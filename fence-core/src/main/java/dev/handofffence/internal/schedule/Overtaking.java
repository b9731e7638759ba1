package dev.handofffence.internal.schedule;

/**
 * Decides when a worker with a backlog of due schedules looks for those that should not wait for
 * it, and how far back it looks for the urgent ones. They have no index of their own, so a search
 * reads every schedule that became due in that time. Each search therefore starts about where the
 * last one found the first urgent schedule, or else ended. Thread-safe.
 */
final class Overtaking {
  /** How long the backlog has the worker to itself between two searches. */
  private static final double PAUSE_SECONDS = 0.1;

  /** Covers the time between a transaction's choice of a due time and its commit. */
  private static final double OVERLAP_SECONDS = 1;

  /** How often a search reads the whole backlog, to find what a slower commit has hidden. */
  private static final double FULL_SEARCH_SECONDS = 10;

  private static final double CENTURY_SECONDS = 100 * 365 * 86_400.0;

  private final long createdAt = System.nanoTime();

  // These times are in seconds since createdAt.
  private double nextSearchAt;
  private double nextFullSearchAt;
  private double searchStartedAt;
  private double noneDueBefore;

  /** Starts a search, unless it is too early for one. */
  synchronized boolean tryStart() {
    searchStartedAt = now();
    if (searchStartedAt >= nextFullSearchAt) {
      nextFullSearchAt = searchStartedAt + FULL_SEARCH_SECONDS;
      noneDueBefore = -CENTURY_SECONDS;
    }
    return searchStartedAt >= nextSearchAt;
  }

  /** Returns for how many seconds an urgent schedule can have been due. */
  synchronized double recentSeconds() {
    return now() - noneDueBefore + OVERLAP_SECONDS;
  }

  /** Records for how long the first urgent schedule has been due, or zero if none is. */
  synchronized void found(double secondsLate) {
    noneDueBefore = searchStartedAt - secondsLate;
  }

  synchronized void end() {
    nextSearchAt = now() + PAUSE_SECONDS;
  }

  private double now() {
    return (System.nanoTime() - createdAt) / 1e9;
  }
}
