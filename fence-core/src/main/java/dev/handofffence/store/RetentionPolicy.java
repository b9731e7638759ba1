package dev.handofffence.store;

import dev.handofffence.FenceException;
import dev.handofffence.WorkState;
import dev.handofffence.internal.validation.Arguments;
import java.time.Duration;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Specifies what {@link WorkStore#purge} keeps. Ages are measured by the database clock.
 *
 * <p>A job's key is kept at least as long as the job's payload, result and history. Once the key is
 * removed, enqueueing it again creates a new job with a new effect, so retain keys for as long as
 * any client might repeat a request.
 *
 * <p>Immutable, and compared by value.
 */
public final class RetentionPolicy {

  /** The minimum retention for jobs: one hour, so that late outcomes can still be recorded. */
  public static final Duration MIN_WORK_TTL = Duration.ofHours(1);

  /** The minimum retention for keys: seven days, because clients may retry days after an outage. */
  public static final Duration MIN_KEY_TTL = Duration.ofDays(7);

  /** The maximum retention: 36,500 days. */
  public static final Duration MAX_TTL = Duration.ofDays(36_500);

  private final Duration work;
  private final Duration keys;
  private final Set<WorkState> states;
  private final Map<String, RetentionPolicy> contracts;

  private RetentionPolicy(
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

  /**
   * {@return a policy that removes succeeded, failed and canceled jobs}
   *
   * @param work how long a finished job is kept after its last history entry; at least one hour. A
   *     worker's record is kept for the same time after its last heartbeat
   * @param keys how long a job's key is kept after the job finishes; at least seven days, and
   *     longer than {@code work}
   * @throws FenceException DUR100 if a duration is too short or exceeds {@link #MAX_TTL}
   */
  public static RetentionPolicy of(Duration work, Duration keys) {
    return new RetentionPolicy(
        work,
        keys,
        EnumSet.of(WorkState.SUCCEEDED, WorkState.FAILED, WorkState.CANCELED),
        Map.of());
  }

  /**
   * {@return a copy of this policy that removes only jobs in the given states}
   *
   * @param states one or more of SUCCEEDED, FAILED and CANCELED
   * @throws FenceException DUR100 if the set is empty or contains another state
   */
  public RetentionPolicy onlyStates(Set<WorkState> states) {
    return new RetentionPolicy(work, keys, states, contracts);
  }

  /**
   * Gives one contract its own durations and states. Operator commands are kept as long as the keys
   * of any contract.
   *
   * @param contract the contract name. If the store does not know it, a purge logs a warning, and
   *     keeps the jobs of contracts without their own policy at least as long as this policy would
   * @param policy the policy for all versions of that contract
   * @return a copy of this policy
   * @throws FenceException DUR100 if the name is invalid, or the policy has contracts of its own
   */
  public RetentionPolicy forContract(String contract, RetentionPolicy policy) {
    Map<String, RetentionPolicy> all = new HashMap<>(contracts);
    all.put(contract, policy);
    return new RetentionPolicy(work, keys, states, all);
  }

  /**
   * {@return how long a finished job is kept after its last history entry; at least one hour} A
   * worker's record is kept for the same time after its last heartbeat.
   */
  public Duration work() {
    return work;
  }

  /**
   * {@return how long a job's key is kept after the job finishes; at least seven days, and longer
   * than {@code work}}
   */
  public Duration keys() {
    return keys;
  }

  /** {@return the final states of the jobs to remove} */
  public Set<WorkState> states() {
    return states;
  }

  /** {@return the policies that replace this one for individual contracts, by contract name} */
  public Map<String, RetentionPolicy> contracts() {
    return contracts;
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof RetentionPolicy that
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
