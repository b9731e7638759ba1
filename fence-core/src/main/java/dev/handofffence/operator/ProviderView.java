package dev.handofffence.operator;

import dev.handofffence.Limit;
import java.util.List;
import java.util.Optional;

/**
 * A snapshot of a provider's flow control state, either for all scopes together or for one scope.
 *
 * @param target the provider name, and the scope if this snapshot describes a single scope
 * @param contracts the names of the provider's contracts
 * @param limit the concurrency and rate limit that currently applies to the target
 * @param overridden whether an operator has overridden the limit that the application declares
 * @param running the number of leased jobs
 * @param waiting why flow control is blocking the target's jobs; empty if they can be claimed
 */
public record ProviderView(
    FlowTarget target,
    List<String> contracts,
    Limit limit,
    boolean overridden,
    int running,
    Optional<FlowWait> waiting) {

  /** {@return the provider name} */
  public String name() {
    return target.provider().orElseThrow();
  }
}
