package dev.handofffence.test;

/** The points in an attempt at which {@link TestWorker#verifyFailureModes} can inject a fault. */
enum FaultPoint {
  /** The executor is about to run. */
  STARTED,
  /** The handoff callback is about to run. */
  CALLBACK,
  /** The handoff callback has returned, and the handoff transaction is still open. */
  CALLBACK_RETURNED,
  /** The library has verified that the handoff transaction committed. */
  COMMITTED,
  /** The provider has been called but has not applied the effect yet. */
  CALLED,
  /** The provider has applied the effect but not yet responded. */
  APPLIED,
  /** The executor has returned but its outcome is not yet recorded. */
  RETURNED
}
