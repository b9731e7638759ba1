package dev.handofffence.operator;

import static dev.handofffence.internal.validation.Arguments.once;

import dev.handofffence.internal.validation.Arguments;
import java.time.Instant;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The implementation of {@link Settlement}. */
final class DefaultSettlement implements Settlement {

  private final Set<String> contracts;
  private final Instant from;
  private final Instant to;
  private final Optional<String> scope;

  DefaultSettlement(Set<String> contracts, Instant from, Instant to, Optional<String> scope) {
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

  @Override
  public Settlement inScope(String name) {
    return new DefaultSettlement(contracts, from, to, Optional.of(once("scope", scope, name)));
  }

  @Override
  public Set<String> contracts() {
    return contracts;
  }

  @Override
  public Instant from() {
    return from;
  }

  @Override
  public Instant to() {
    return to;
  }

  @Override
  public Optional<String> scope() {
    return scope;
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof DefaultSettlement that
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
