package dev.handofffence.internal.schedule;

/** Which of the due schedules a worker looks for, and in what order. */
enum DueOrder {
  /** All schedules, starting with the one that has been due longest. */
  OLDEST(100),

  /** Like {@link #OLDEST}, but only the {@linkplain Recurrence#isUrgent urgent} schedules. */
  URGENT(100),

  /** All schedules, starting with the one that became due last. */
  NEWEST(5);

  private final int pollLimit;

  DueOrder(int pollLimit) {
    this.pollLimit = pollLimit;
  }

  /** Returns how many schedules a poll finds at most. Each of their scopes then gets a turn. */
  int pollLimit() {
    return pollLimit;
  }
}
