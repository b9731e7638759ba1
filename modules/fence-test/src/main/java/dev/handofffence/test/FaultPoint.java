package dev.handofffence.test;

/** The points in an attempt at which {@link TestWorker#verifyFailureModes} can inject a fault. */
enum FaultPoint {
  /** The executor is about to run. */
  STARTED,
  /** The handoff callback is about to run. */
  CALLBACK,
  /** The callback has returned and the transaction is still open. */
  CALLBACK_RETURNED,
  /** The handoff's commit is confirmed. */
  COMMITTED,
  /** The provider was called and has had no effect yet. */
  CALLED,
  /** The provider has applied the effect but not yet responded. */
  APPLIED,
  /** The executor has returned but its outcome is not yet recorded. */
  RETURNED
}
