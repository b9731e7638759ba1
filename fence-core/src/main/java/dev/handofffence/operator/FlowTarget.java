package dev.handofffence.operator;

import dev.handofffence.FenceException;
import dev.handofffence.internal.store.Identifiers;
import dev.handofffence.internal.validation.Arguments;
import java.util.Optional;

/**
 * The jobs that a pause or a limit applies to. A target selects the jobs of a provider, a contract
 * or a scope. A target for a provider or contract can also be restricted to one scope.
 *
 * @param provider the provider name, or empty for any
 * @param contract the contract name, or empty for any
 * @param scope the scope, or empty for all scopes
 */
public record FlowTarget(
    Optional<String> provider, Optional<String> contract, Optional<String> scope) {

  /**
   * Creates a target.
   *
   * @param provider the provider name
   * @param contract the contract name
   * @param scope the scope
   * @throws FenceException DUR100 if a name is invalid, if all three arguments are empty, or if
   *     both a provider and a contract are given
   */
  public FlowTarget {
    provider.ifPresent(name -> Identifiers.check("provider name", name));
    contract.ifPresent(name -> Identifiers.check("contract name", name));
    scope.ifPresent(name -> Identifiers.check("scope id", name));
    if (provider.isPresent() && contract.isPresent()) {
      throw Arguments.invalid("specify either a provider or a contract, not both");
    } else if (provider.isEmpty() && contract.isEmpty() && scope.isEmpty()) {
      throw Arguments.invalid("specify a provider, a contract or a scope");
    }
  }

  /**
   * Selects the jobs of a provider. If a contract declares no provider, the contract's name serves
   * as the provider name.
   *
   * @param name the provider name
   * @return the target
   * @throws FenceException DUR100 if the name is invalid
   */
  public static FlowTarget ofProvider(String name) {
    return new FlowTarget(Optional.of(name), Optional.empty(), Optional.empty());
  }

  /**
   * Selects the jobs of a contract, in all versions.
   *
   * @param name the contract name
   * @return the target
   * @throws FenceException DUR100 if the name is invalid
   */
  public static FlowTarget ofContract(String name) {
    return new FlowTarget(Optional.empty(), Optional.of(name), Optional.empty());
  }

  /**
   * Selects the jobs of a scope.
   *
   * @param name the scope name
   * @return the target
   * @throws FenceException DUR100 if the name is invalid
   */
  public static FlowTarget ofScope(String name) {
    return new FlowTarget(Optional.empty(), Optional.empty(), Optional.of(name));
  }

  /**
   * Restricts this target to one scope.
   *
   * @param name the scope name
   * @return the target
   * @throws FenceException DUR100 if the name is invalid
   */
  public FlowTarget inScope(String name) {
    return new FlowTarget(provider, contract, Optional.of(name));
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
