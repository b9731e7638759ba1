package dev.handofffence.test;

/** Where in an attempt something can go wrong. */
enum Point {
  /** The executor begins. */
  BEGUN,
  /** The step begins, in the open transaction. */
  STEP,
  /** The step has answered, in the open transaction. */
  STEP_ANSWERED,
  /** The handoff is committed and proven. */
  COMMITTED,
  /** The provider was called and has had no effect yet. */
  CALLED,
  /** The provider has had its effect and has not answered yet. */
  APPLIED,
  /** The executor has returned, and nothing was reported yet. */
  RETURNED
}
