package dev.handofffence.operator;

import com.google.errorprone.annotations.CheckReturnValue;
import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import dev.handofffence.WorkQueue;
import dev.handofffence.internal.validation.Arguments;
import java.time.Instant;
import java.util.Optional;
import java.util.Set;

/**
 * What a provider's settlement report covers (protocol section 7). The report is expected to list
 * every job of these contracts that succeeded in the period, by the database clock. A {@linkplain
 * #ofStatuses(String) status report} has no period.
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
    return of(Set.of(contract), from, to);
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
    Instant start = Arguments.startTime("from", from);
    Instant end = Arguments.startTime("to", to);
    Arguments.period(start, end);
    return new DefaultSettlement(contracts, start, end, Optional.empty(), Set.of());
  }

  /**
   * Describes a <em>status report</em>, which lists only some jobs of one contract, such as the
   * members of one file. Its period is empty, so it misses no job, and cannot {@linkplain
   * SettlementAdmin#release release} any.
   *
   * @param contract the contract name
   * @return the settlement
   */
  static Settlement ofStatuses(String contract) {
    return ofStatuses(Set.of(contract));
  }

  /**
   * Like {@link #ofStatuses(String)}, for several contracts.
   *
   * @param contracts the contract names; copied
   * @return the settlement
   * @throws FenceException {@link Problem#INVALID_REQUEST} if there is no contract
   */
  static Settlement ofStatuses(Set<String> contracts) {
    return new DefaultSettlement(
        contracts, Instant.EPOCH, Instant.EPOCH, Optional.empty(), Set.of());
  }

  /**
   * Declares the reasons for which a rejected line ends a job's only call at once, even if that
   * call got no answer. They mean the same as for {@link WorkQueue#reportStatuses}, and do not
   * apply to a job that an ignored line may be about.
   *
   * @param codes the codes that every copy of a request would get, such as that of a closed
   *     account. <b>With any other code, a job can end with {@code NO} and then be paid.</b>
   * @return a copy with these reasons, besides any earlier ones
   * @throws FenceException {@link Problem#INVALID_REQUEST} if a code is not in the normalized form
   *     of {@link dev.handofffence.Outcome#rejected(String)}
   */
  @CheckReturnValue
  Settlement finalReasons(Set<String> codes);

  /** {@return the {@linkplain #finalReasons(Set) final reasons}; none by default} */
  Set<String> finalReasons();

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

  /** {@return the end of the period, exclusive; the same as its start in a status report} */
  Instant to();

  /** {@return the only scope that the report covers, or empty for all scopes} */
  Optional<String> scope();
}
