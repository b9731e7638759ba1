package dev.handofffence.internal.claim;

import static org.jooq.impl.DSL.name;

import dev.handofffence.WorkState;
import org.jspecify.annotations.Nullable;

/** The state of a job after an outcome has been recorded. */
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

  /**
   * Converts a job's state. If an outcome is reported twice, the job may have been claimed again in
   * between. The outcome had made it {@link #READY}, so that is returned for a leased job.
   */
  public static NextState of(WorkState state) {
    return state == WorkState.LEASED ? READY : valueOf(state.name());
  }
}
