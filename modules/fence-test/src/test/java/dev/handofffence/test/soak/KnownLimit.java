package dev.handofffence.test.soak;

/** The lost commits whose consequences docs/high-availability.md lists. */
enum KnownLimit {
  /** The job was charged and lost, and the client enqueued it again. */
  LOST_ENQUEUE,
  /** A failed job was charged after an operator's retry, and both were lost. */
  LOST_RETRY
}
