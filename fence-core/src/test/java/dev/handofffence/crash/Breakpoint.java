package dev.handofffence.crash;

/** The points at which a worker can be killed or paused. */
enum Breakpoint {
  /** The claim and its permit are committed, and the executor has done nothing yet. */
  CLAIMED,
  /**
   * The executor has reported the attempt's start to the fake provider, but has not begun the
   * handoff.
   */
  STARTED,
  /** The fence has prepared the handoff, but the transaction has not committed. */
  DECIDED,
  /**
   * The handoff has committed, but the executor has not yet asked the provider to carry out the
   * effect.
   */
  HANDED_OFF,
  /** The provider has responded, but the outcome has not been recorded. */
  SENT,
  /** The worker has recorded all outcomes and returned from {@code runOnce}. */
  FINISHED
}
