package dev.handofffence.operator;

import com.google.errorprone.annotations.CheckReturnValue;
import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import java.time.Instant;
import java.util.Optional;
import java.util.Set;

/**
 * What a provider's settlement report covers (protocol section 7). The report is expected to list
 * every job of these contracts that succeeded in the period, by the database clock.
 *
 * <p>Immutable, and compared by value.
 */
public sealed interface Settlement permits DefaultSettlement {

  /**
   * Describes a report that covers one contract in all scopes.
   *
   * @param contract the contract name
   * @param from the start of the period, inclusive
   * @param to the end of the period, exclusive
   * @return the settlement
   * @throws FenceException {@link Problem#INVALID_REQUEST} unless the period ends after its start
   */
  static Settlement of(String contract, Instant from, Instant to) {
    return new DefaultSettlement(Set.of(contract), from, to, Optional.empty());
  }

  /**
   * Describes a report that covers several contracts in all scopes.
   *
   * @param contracts the contract names; copied
   * @param from the start of the period, inclusive
   * @param to the end of the period, exclusive
   * @return the settlement
   * @throws FenceException {@link Problem#INVALID_REQUEST} if there is no contract, or unless the
   *     period ends after its start
   */
  static Settlement of(Set<String> contracts, Instant from, Instant to) {
    return new DefaultSettlement(contracts, from, to, Optional.empty());
  }

  /**
   * Restricts the report to one scope, such as a tenant with its own account at the provider.
   *
   * @param name the scope
   * @return a copy with this scope
   * @throws FenceException {@link Problem#INVALID_REQUEST} if the settlement already has another
   *     scope
   */
  @CheckReturnValue
  Settlement inScope(String name);

  /** {@return the names of the contracts whose operations the report lists; at least one} */
  Set<String> contracts();

  /** {@return the start of the period, inclusive} */
  Instant from();

  /** {@return the end of the period, exclusive} */
  Instant to();

  /** {@return the only scope that the report covers, or empty for all scopes} */
  Optional<String> scope();
}
