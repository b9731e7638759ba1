package dev.handofffence.operator;

/** The application code that failed. */
public enum ErrorSource {
  /** An executor, including its handoff callback, provider call and codecs. */
  ATTEMPT,
  /** A completion callback. */
  CALLBACK,
  /** A reconciler. */
  RECONCILER
}
