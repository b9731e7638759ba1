package dev.handofffence.tools;

import dev.handofffence.Provisional;
import java.time.Instant;
import java.util.Optional;

/**
 * A snapshot of a scope.
 *
 * <p>Immutable, and compared by value. {@code toString()} omits the scope, actor and reason, which
 * may contain personal data.
 */
@Provisional
public interface ScopeView {
  /** {@return the name of the scope} */
  String scope();

  /** {@return whether it is active or disabled} */
  ScopeState state();

  /** {@return when it was disabled, or otherwise when it was first used} */
  Instant changedAt();

  /** {@return who disabled it; empty if it is active} */
  Optional<String> changedBy();

  /** {@return why it was disabled; empty if it is active} */
  Optional<String> changeReason();
}
