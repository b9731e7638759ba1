package dev.handofffence.operator;

import static dev.handofffence.internal.validation.Arguments.once;

import dev.handofffence.internal.store.Identifiers;
import dev.handofffence.internal.validation.Arguments;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The implementation of {@link FlowTarget}. */
final class DefaultFlowTarget implements FlowTarget {

  private final Optional<String> provider;
  private final Optional<String> contract;
  private final Optional<String> scope;

  DefaultFlowTarget(Optional<String> provider, Optional<String> contract, Optional<String> scope) {
    provider.ifPresent(name -> Identifiers.check("provider name", name));
    contract.ifPresent(name -> Identifiers.check("contract name", name));
    scope.ifPresent(name -> Identifiers.check("scope id", name));
    if (provider.isPresent() && contract.isPresent()) {
      throw Arguments.invalid("specify either a provider or a contract, not both");
    } else if (provider.isEmpty() && contract.isEmpty() && scope.isEmpty()) {
      throw Arguments.invalid("specify a provider, a contract or a scope");
    }
    this.provider = provider;
    this.contract = contract;
    this.scope = scope;
  }

  @Override
  public FlowTarget inScope(String name) {
    return new DefaultFlowTarget(provider, contract, Optional.of(once("scope", scope, name)));
  }

  @Override
  public Optional<String> provider() {
    return provider;
  }

  @Override
  public Optional<String> contract() {
    return contract;
  }

  @Override
  public Optional<String> scope() {
    return scope;
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof DefaultFlowTarget that
        && provider.equals(that.provider)
        && contract.equals(that.contract)
        && scope.equals(that.scope);
  }

  @Override
  public int hashCode() {
    return Objects.hash(provider, contract, scope);
  }

  /** Omits the scope, which may identify a customer. */
  @Override
  public String toString() {
    return provider
            .map("provider "::concat)
            .or(() -> contract.map("contract "::concat))
            .orElse("all jobs")
        + (scope.isPresent() ? " in one scope" : "");
  }
}
