package dev.handofffence.operator;

/** The kind of application component that threw an exception or timed out. */
public enum ErrorSource {
  /** An executor, including its handoff callback, provider call and codecs. */
  ATTEMPT,
  /** A completion callback. */
  CALLBACK,
  /** A reconciler. */
  RECONCILER
}
