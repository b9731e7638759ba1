package dev.handofffence.internal.dispatch;

/** Decision of a person or a reconciler about a Work that no worker runs (protocol section 7). */
public enum Decision {
  /** No effect any more. */
  CANCELED,
  /** The effect that was in doubt happened. */
  APPLIED,
  /** It did not happen, and cannot any more. */
  NOT_APPLIED,
  /** One more attempt, at once. */
  RETRIED,
  /** Go on: what held the Work up is gone. */
  RELEASED
}
