package dev.handofffence.operator;

import dev.handofffence.Limit;
import dev.handofffence.Provisional;
import java.util.List;
import java.util.Optional;

/**
 * A snapshot of a provider's flow control state, either for all scopes together or for one scope.
 *
 * <p>Immutable, and compared by value.
 */
@Provisional
public interface ProviderView {
  /** {@return the provider name, and the scope if this snapshot describes a single scope} */
  FlowTarget target();

  /** {@return the names of the provider's contracts} */
  List<String> contracts();

  /** {@return the concurrency and rate limit that currently applies to the target} */
  Limit limit();

  /** {@return whether an operator has overridden the limit that the application declares} */
  boolean isOverridden();

  /** {@return the number of jobs that are leased or are being looked up by a reconciler} */
  int running();

  /** {@return why flow control is blocking the target's jobs; empty if they can be claimed} */
  Optional<FlowWait> waiting();

  /** {@return the provider name} */
  default String name() {
    return target().provider().orElseThrow();
  }
}
