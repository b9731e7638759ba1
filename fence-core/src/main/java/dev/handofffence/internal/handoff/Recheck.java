package dev.handofffence.internal.handoff;

import dev.handofffence.Problem;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/** Asks the store whether a handoff still authorizes a send. */
@FunctionalInterface
public interface Recheck {
  /**
   * Returns why the handoff no longer authorizes a send, or empty if it still does. The database
   * may be slow to answer, so the caller can give up by making {@code keepsWaiting} return false.
   * The result is then {@link Problem#STORE_UNAVAILABLE}.
   */
  Optional<Problem> refusal(long handoffId, BooleanSupplier keepsWaiting);
}
