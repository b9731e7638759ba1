package dev.handofffence.crash;

/** The points at which a worker can be killed or paused. */
enum Breakpoint {
  /** Claim and permit are committed, and the executor has done nothing yet. */
  CLAIMED,
  /** In the executor, before the fence. */
  STARTED,
  /** Between the fence's decision and the commit of its transaction. */
  DECIDED,
  /** After the commit of the handoff, before the provider is called. */
  HANDED_OFF,
  /** After the provider responds, before the outcome is recorded. */
  SENT,
  /** After the run finishes. */
  FINISHED
}
