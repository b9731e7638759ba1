package dev.handofffence.internal.operator;

import java.util.Locale;

/** The commands that apply to a job or a scope (protocol section 7). */
public enum CommandKind {
  CANCEL,
  /** Evidence from a reconciler. */
  RECONCILE,
  /** Evidence from an operator. */
  RESOLVE,
  /** Evidence from a webhook or a stale claim. */
  COMPLETE,
  ACKNOWLEDGE,

  PAUSE,
  RESUME,
  OVERRIDE_LIMIT,
  RESET_LIMIT,
  PAUSE_SCHEDULE,
  RESUME_SCHEDULE,
  DELETE_SCHEDULE,
  RETRY,

  RESCHEDULE,

  /** Makes a failing completion callback or reconciler due. */
  RETRY_CALL,

  RELEASE,

  DISABLE_SCOPE;

  /** Returns the value stored in the database. */
  public String text() {
    return name().toLowerCase(Locale.ROOT);
  }
}
