package dev.handofffence.internal.claim;

/**
 * A worker's position in a partition, whose jobs are ordered by due time. The next claim starts its
 * search at this position. Claimed jobs leave dead index entries at the start of the partition
 * until PostgreSQL vacuums them. Starting at the cursor avoids reading those entries again.
 *
 * @param position the {@link ClaimedWork#dueAt} of the last claimed job, or {@link #FIRST}
 */
public record PartitionCursor(Partition partition, long position) {

  /** The position before the first job. */
  public static final long FIRST = Long.MIN_VALUE;

  /**
   * The position after the last job. A claim gets a partition with this cursor when it is not that
   * partition's turn, but a circuit breaker must be able to choose its probe there. The partition
   * supplies no other job.
   */
  public static final long END = Long.MAX_VALUE;

  /** Returns whether there may be jobs before this position. */
  public boolean isAfterStart() {
    return position != FIRST;
  }

  /** Returns the position in seconds since 1970. */
  double seconds() {
    if (position == END) {
      return Double.POSITIVE_INFINITY;
    }
    return position == FIRST ? Double.NEGATIVE_INFINITY : position / 1e6;
  }

  /** Converts seconds since 1970 to a position. */
  static long dueAt(double seconds) {
    return Math.round(seconds * 1e6);
  }
}
