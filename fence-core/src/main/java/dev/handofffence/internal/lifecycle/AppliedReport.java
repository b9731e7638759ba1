package dev.handofffence.internal.lifecycle;

import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;

/**
 * A settlement report whose lines have been recorded as facts of their jobs. The operator vouches
 * that it lists every operation of its contracts between {@code from} and {@code to}.
 *
 * @param failoverNo the latest failover before the first line was recorded; 0 if there was none
 */
public record AppliedReport(Instant from, Instant to, int failoverNo) {

  /**
   * How long a report must begin before a failover's <em>loss interval</em>, the period in which
   * claims may have been lost. The store has no record of a lost payment, so it cannot notice that
   * a report omits one. It does know the payments from before the interval, and a report that omits
   * those reveals itself as incomplete.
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
