package dev.handofffence.store;

import static dev.handofffence.internal.validation.Arguments.once;

import dev.handofffence.WorkState;
import dev.handofffence.internal.validation.Arguments;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The implementation of {@link RetentionPolicy}. */
final class DefaultRetentionPolicy implements RetentionPolicy {

  private final Duration work;
  private final Duration keys;
  private final Set<WorkState> states;
  private final Map<String, RetentionPolicy> contracts;

  DefaultRetentionPolicy(
      Duration work, Duration keys, Set<WorkState> states, Map<String, RetentionPolicy> contracts) {
    states = Set.copyOf(states);
    contracts = Map.copyOf(contracts);
    for (Map.Entry<String, RetentionPolicy> each : contracts.entrySet()) {
      Arguments.length("contract name", each.getKey(), 1, 200);
      if (!each.getValue().contracts().isEmpty()) {
        throw Arguments.invalid(
            "the policy of contract " + each.getKey() + " must not have contracts of its own");
      }
    }
    if (work.compareTo(MIN_WORK_TTL) < 0) {
      throw Arguments.invalid(
          "work TTL must be at least 1 hour, but was " + Arguments.format(work));
    }
    if (keys.compareTo(MIN_KEY_TTL) < 0) {
      throw Arguments.invalid("key TTL must be at least 7 days, but was " + Arguments.format(keys));
    }
    Arguments.between("key TTL", keys, MIN_KEY_TTL, MAX_TTL);
    if (keys.compareTo(work) <= 0) {
      throw Arguments.invalid(
          "key TTL must be longer than the work TTL of %s, but was %s"
              .formatted(Arguments.format(work), Arguments.format(keys)));
    }
    if (states.isEmpty() || !states.stream().allMatch(WorkState::isTerminal)) {
      throw Arguments.invalid(
          "states must be one or more of SUCCEEDED, FAILED and CANCELED, but was " + states);
    }
    this.work = work;
    this.keys = keys;
    this.states = states;
    this.contracts = contracts;
  }

  @Override
  public RetentionPolicy onlyStates(Set<WorkState> states) {
    RetentionPolicy narrowed = new DefaultRetentionPolicy(work, keys, states, contracts);
    if (!this.states.containsAll(states)) {
      throw Arguments.invalid(
          "onlyStates can only narrow the states %s, but was given %s; list all states in one call"
              .formatted(this.states, states));
    }
    return narrowed;
  }

  @Override
  public RetentionPolicy forContract(String contract, RetentionPolicy policy) {
    Map<String, RetentionPolicy> all = new HashMap<>(contracts);
    once("the policy of contract " + contract, Optional.ofNullable(all.get(contract)), policy);
    all.put(contract, policy);
    return new DefaultRetentionPolicy(work, keys, states, all);
  }

  @Override
  public Duration work() {
    return work;
  }

  @Override
  public Duration keys() {
    return keys;
  }

  @Override
  public Set<WorkState> states() {
    return states;
  }

  @Override
  public Map<String, RetentionPolicy> contracts() {
    return contracts;
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof DefaultRetentionPolicy that
        && work.equals(that.work)
        && keys.equals(that.keys)
        && states.equals(that.states)
        && contracts.equals(that.contracts);
  }

  @Override
  public int hashCode() {
    return Objects.hash(work, keys, states, contracts);
  }

  @Override
  public String toString() {
    return "RetentionPolicy[work=%s, keys=%s, states=%s, contracts=%s]"
        .formatted(work, keys, states, contracts);
  }
}
