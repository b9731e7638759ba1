package dev.handofffence.internal.dispatch;

import dev.handofffence.WorkState;
import org.jspecify.annotations.Nullable;

/** Where a Work stands after a claim has ended. */
public enum NextState {
  /** It waits for another attempt. */
  READY,
  /** It waits for a decision. */
  SUSPENDED,
  /** Its effect happened. */
  SUCCEEDED,
  /** It ended without an effect. */
  FAILED,
  /** It was canceled without an effect. */
  CANCELED,
  /** The claim was no longer current: the report changed nothing but the history. */
  LATE;

  /** Returns the state of the Work; null when this process does not know it. */
  public @Nullable WorkState state() {
    return this == LATE ? null : WorkState.valueOf(name());
  }

  /** Returns what SQL calls a state, or the reason of a suspension. */
  public static NextState of(String stateOrReason) {
    return switch (stateOrReason) {
      case TransitionSql.READY, "leased" -> READY;
      case TransitionSql.SUCCEEDED -> SUCCEEDED;
      case TransitionSql.FAILED -> FAILED;
      case TransitionSql.CANCELED -> CANCELED;
      default -> SUSPENDED;
    };
  }
}
