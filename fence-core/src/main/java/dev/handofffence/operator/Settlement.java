package dev.handofffence.operator;

import dev.handofffence.FenceException;
import dev.handofffence.internal.validation.Arguments;
import java.time.Instant;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;

/**
 * What a provider's settlement report covers (protocol section 7). The report is expected to list
 * every job of these contracts that succeeded in the period, by the database clock.
 *
 * @param contracts the names of the contracts whose operations the report lists; at least one
 * @param from the start of the period, inclusive
 * @param to the end of the period, exclusive
 * @param scope the only scope that the report covers, or empty for all scopes
 */
public record Settlement(Set<String> contracts, Instant from, Instant to, Optional<String> scope) {

  /**
   * Validates the values.
   *
   * @param contracts the contract names; copied
   * @param from the start of the period
   * @param to the end of the period
   * @param scope the scope, if any
   * @throws FenceException DUR100 if there is no contract, or unless the period ends after its
   *     start
   */
  public Settlement {
    contracts = Set.copyOf(contracts);
    Arguments.between("contracts size", contracts.size(), 1, 1_000);
    contracts.forEach(name -> Arguments.length("contract", name, 1, 200));
    from = Arguments.startTime("from", from);
    to = Arguments.startTime("to", to);
    Arguments.period(from, to);
    Objects.requireNonNull(scope, "scope");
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
   * Restricts the report to one scope, such as a tenant with its own account at the provider.
   *
   * @param name the scope
   * @return a copy with this scope
   */
  public Settlement inScope(String name) {
    return new Settlement(contracts, from, to, Optional.of(name));
  }

  /** Omits the scope, which may identify a customer. */
  @Override
  public String toString() {
    return "Settlement[" + contracts + " from " + from + " to " + to + "]";
  }
}
