package dev.handofffence.internal.lifecycle;

import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;

/**
 * A settlement report whose lines are among the facts of their jobs. It is said to list every
 * operation of its contracts between the two times.
 *
 * @param failoverNo the latest failover before the first line was recorded; 0 if there was none
 */
public record AppliedReport(Instant from, Instant to, int failoverNo) {

  /**
   * How long before a loss interval a report must begin. The store still knows the payments of that
   * time, so it notices if the file lacks them.
   */
  private static final Duration OVERLAP = Duration.ofHours(1);

  /** Returns the latest start of a report that covers a loss interval with the given start. */
  public static Instant latestStart(Instant lostAfter) {
    return lostAfter.minus(OVERLAP).truncatedTo(ChronoUnit.SECONDS);
  }

  boolean includes(Instant start, Instant end) {
    return !from.isAfter(start) && !to.isBefore(end);
  }

  /**
   * Whether there has been a failover since the report was applied. Suppose that the database fails
   * over again while the operator reads the preview of a release. That can lose the lines that were
   * just recorded, even if no send was lost. The paid jobs would then look unpaid, so the report
   * must be applied again.
   */
  boolean mayHaveLostLines(int latestFailover) {
    return latestFailover != failoverNo;
  }
}
