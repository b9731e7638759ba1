package dev.handofffence.internal.dispatch;

/**
 * A lane, and how far a worker has come in it: the next take begins there, not at what was taken
 * before and is not cleaned away yet.
 *
 * @param position {@link ClaimedWork#dueAt} of the last Work taken from the lane, or {@link #FIRST}
 */
public record PartitionCursor(Partition partition, long position) {

  /** Begins with the first Work of the lane. */
  public static final long FIRST = Long.MIN_VALUE;

  /** Whether the lane may have Work before the place where the take begins. */
  public boolean beginsMidway() {
    return position != FIRST;
  }

  /** Returns what was reached as the store understands it. */
  double seconds() {
    return position == FIRST ? Double.NEGATIVE_INFINITY : position / 1e6;
  }

  /** Returns a time that the store has told, as it can be reached. */
  static long dueAt(double seconds) {
    return Math.round(seconds * 1e6);
  }
}
