package dev.handofffence.internal.handoff;

import dev.handofffence.Problem;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/** Asks the store whether a handoff still authorizes a send. */
@FunctionalInterface
public interface Recheck {
  /**
   * Returns why the handoff no longer authorizes a send, or empty if it still does. Returns DUR103
   * if {@code keepsWaiting} turns false before the store has answered.
   */
  Optional<Problem> refusal(long handoffId, BooleanSupplier keepsWaiting);
}
