package dev.handofffence.operator;

import dev.handofffence.FenceException;
import dev.handofffence.internal.validation.Arguments;
import java.time.Instant;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * What a provider's settlement report covers (protocol section 7). The report is expected to list
 * every job of these contracts that succeeded in the period, by the database clock.
 *
 * <p>Immutable, and compared by value.
 */
public final class Settlement {

  private final Set<String> contracts;
  private final Instant from;
  private final Instant to;
  private final Optional<String> scope;

  private Settlement(Set<String> contracts, Instant from, Instant to, Optional<String> scope) {
    contracts = Set.copyOf(contracts);
    Arguments.between("contracts size", contracts.size(), 1, 1_000);
    contracts.forEach(name -> Arguments.length("contract", name, 1, 200));
    from = Arguments.startTime("from", from);
    to = Arguments.startTime("to", to);
    Arguments.period(from, to);
    this.contracts = contracts;
    this.from = from;
    this.to = to;
    this.scope = scope;
  }

  /**
   * Describes a report that covers one contract in all scopes.
   *
   * @param contract the contract name
   * @param from the start of the period, inclusive
   * @param to the end of the period, exclusive
   * @return the settlement
   * @throws FenceException DUR100 unless the period ends after its start
   */
  public static Settlement of(String contract, Instant from, Instant to) {
    return new Settlement(Set.of(contract), from, to, Optional.empty());
  }

  /**
   * Describes a report that covers several contracts in all scopes.
   *
   * @param contracts the contract names; copied
   * @param from the start of the period, inclusive
   * @param to the end of the period, exclusive
   * @return the settlement
   * @throws FenceException DUR100 if there is no contract, or unless the period ends after its
   *     start
   */
  public static Settlement of(Set<String> contracts, Instant from, Instant to) {
    return new Settlement(contracts, from, to, Optional.empty());
  }

  /**
   * Restricts the report to one scope, such as a tenant with its own account at the provider.
   *
   * @param name the scope
   * @return a copy with this scope
   */
  public Settlement inScope(String name) {
    return new Settlement(contracts, from, to, Optional.of(name));
  }

  /** {@return the names of the contracts whose operations the report lists; at least one} */
  public Set<String> contracts() {
    return contracts;
  }

  /** {@return the start of the period, inclusive} */
  public Instant from() {
    return from;
  }

  /** {@return the end of the period, exclusive} */
  public Instant to() {
    return to;
  }

  /** {@return the only scope that the report covers, or empty for all scopes} */
  public Optional<String> scope() {
    return scope;
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof Settlement that
        && contracts.equals(that.contracts)
        && from.equals(that.from)
        && to.equals(that.to)
        && scope.equals(that.scope);
  }

  @Override
  public int hashCode() {
    return Objects.hash(contracts, from, to, scope);
  }

  /** Omits the scope, which may identify a customer. */
  @Override
  public String toString() {
    return "Settlement[" + contracts + " from " + from + " to " + to + "]";
  }
}
