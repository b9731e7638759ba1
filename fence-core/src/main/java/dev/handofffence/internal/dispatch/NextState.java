package dev.handofffence.internal.dispatch;

import dev.handofffence.WorkState;
import org.jspecify.annotations.Nullable;

/** The state of a job after an outcome or an operator's decision has been recorded. */
public enum NextState {
  READY,
  PENDING,
  SUSPENDED,
  SUCCEEDED,
  FAILED,
  CANCELED,
  /** The job's state did not change, because the outcome came from a stale claim. */
  LATE;

  /** Returns the corresponding state of the public API, or null for {@link #LATE}. */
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
