package dev.handofffence.operator;

import dev.handofffence.Provisional;

/** The kind of application component that threw an exception or timed out. */
@Provisional
public enum ErrorSource {
  /** An executor, including its handoff callback, provider call and codecs. */
  ATTEMPT,
  /** A completion callback. */
  CALLBACK,
  /** A reconciler. */
  RECONCILER
}
