package dev.handofffence.operator;

import dev.handofffence.FenceException;
import dev.handofffence.internal.store.Identifiers;
import dev.handofffence.internal.validation.Arguments;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The jobs that a pause or a limit applies to. A target selects the jobs of a provider, a contract
 * or a scope. A target for a provider or contract can also be restricted to one scope.
 *
 * <p>Immutable, and compared by value.
 */
public final class FlowTarget {

  private final Optional<String> provider;
  private final Optional<String> contract;
  private final Optional<String> scope;

  private FlowTarget(Optional<String> provider, Optional<String> contract, Optional<String> scope) {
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
   * Selects jobs by optional names, such as the fields of a form.
   *
   * @param provider the provider name, or empty for any
   * @param contract the contract name, or empty for any
   * @param scope the scope, or empty for all scopes
   * @return the target
   * @throws FenceException DUR100 if a name is invalid, if all three arguments are empty, or if
   *     both a provider and a contract are given
   */
  public static FlowTarget of(
      Optional<String> provider, Optional<String> contract, Optional<String> scope) {
    return new FlowTarget(provider, contract, scope);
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

  /** {@return the provider name, or empty for any} */
  public Optional<String> provider() {
    return provider;
  }

  /** {@return the contract name, or empty for any} */
  public Optional<String> contract() {
    return contract;
  }

  /** {@return the scope, or empty for all scopes} */
  public Optional<String> scope() {
    return scope;
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof FlowTarget that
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
