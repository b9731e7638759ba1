package dev.handofffence.internal.dispatch;

import dev.handofffence.WorkState;
import org.jspecify.annotations.Nullable;

/** The state of a job after a transition. */
public enum NextState {
  READY,
  PENDING,

  SUSPENDED,

  SUCCEEDED,

  FAILED,

  CANCELED,
  /** The claim was stale. */
  LATE;

  /** Returns the public state, or null for {@link #LATE}. */
  public @Nullable WorkState state() {
    return this == LATE ? null : WorkState.valueOf(name());
  }

  /** Parses a state or suspension reason returned by SQL. */
  public static NextState of(String stateOrReason) {
    return switch (stateOrReason) {
      case TransitionSql.READY, "leased" -> READY;
      case TransitionSql.SUCCEEDED -> SUCCEEDED;
      case TransitionSql.FAILED -> FAILED;
      case TransitionSql.CANCELED -> CANCELED;
      case "awaiting_outcome" -> PENDING;
      default -> SUSPENDED;
    };
  }
}
