package dev.handofffence.test.soak;

/** The lost commits whose consequences docs/high-availability.md lists. */
enum KnownLimit {
  /** A {@code MANUAL_RESOLUTION} job was charged and lost, and the client enqueued it again. */
  LOST_MANUAL_ENQUEUE,
  /**
   * A keyed job without a reconciler was lost, and repeated over half a window after its charge.
   */
  OLD_KEY_WITHOUT_RECONCILER,
  /** A failed job was charged after an operator's retry, and both were lost. */
  LOST_RETRY
}
